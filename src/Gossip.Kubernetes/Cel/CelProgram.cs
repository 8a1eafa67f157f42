using Gossip.Kubernetes.Cel.Syntax;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel;

/// <summary>An expression in the Common Expression Language, parsed and checked. Immutable.</summary>
sealed class CelProgram
{
    public static readonly CelError TooCostly = new("operation cancelled: actual cost limit exceeded");

    /// <summary>Kubernetes' limit for the result of a <c>messageExpression</c>.</summary>
    const int MaxMessageLength = 5 * 1024;

    readonly Expr? root;
    readonly HashSet<string> used = [];

    /// <param name="results">The types that it may have; none for any.</param>
    public CelProgram(string source, IReadOnlyDictionary<string, CelType> variables, params CelType[] results)
    {
        Source = source;
        var checker = new Checker(variables);
        try
        {
            var parsed = Parser.Parse(source);
            Type = checker.TypeOf(parsed);
            used = [.. checker.Used];
            if (checker.Selected.Count == checker.Used.Count) FieldsRead = [.. checker.Selected.Distinct()];
            HasWrongType = results.Length > 0 && !Type.Is(CelType.Dyn) && !results.Any(Type.Is);
            if (HasWrongType) Error = $"must evaluate to {string.Join(" or ", results.AsEnumerable())} but got {Type}";
            else root = parsed;
        }
        catch (CompileException failed)
        {
            MissingFunction = checker.MissingFunction;
            var before = source.AsSpan(0, failed.At);
            Error = $"compilation failed: ERROR: <input>:{before.Count('\n') + 1}:{failed.At - before.LastIndexOf('\n')}: "
                + Names.Shorten(failed.Message, Findings.MaxLength);
        }
    }

    public string Source { get; }

    public CelType Type { get; } = CelType.Dyn;

    /// <summary>Why it cannot be evaluated; null if it can.</summary>
    public string? Error { get; }

    /// <summary>The <see cref="Error"/> is the type of its result.</summary>
    public bool HasWrongType { get; }

    /// <summary>The fields that it reads of its variables; null if it reads a variable as a whole.</summary>
    public string[]? FieldsRead { get; }

    /// <summary>The function that it calls and that does not exist here, if that is the <see cref="Error"/>.</summary>
    public string? MissingFunction { get; }

    /// <summary>For a warning about an <see cref="Error"/>.</summary>
    public string Problem => MissingFunction is null ? Error ?? "" : $"Gossip lacks the function {MissingFunction}";

    public bool Uses(string variable) => used.Contains(variable);

    /// <summary>A value or a <see cref="CelError"/>. It may take as long as the budget's meter allows.</summary>
    /// <param name="variables">Gives null for an unknown name.</param>
    /// <exception cref="OperationCanceledException"/>
    public object Evaluate(Func<string, object?> variables, CostBudget total)
    {
        if (root is null) return new CelError(Error!);
        var meter = total.Meter;
        if (meter.IsExceeded()) return new CelError(meter.Problem!);
        meter.ReleaseTo(0);
        try
        {
            return new Evaluator(variables, new CostBudget(CostBudget.PerExpression, meter, total)).Evaluate(root);
        }
        catch (Exception stopped) when (stopped is LimitExceededException or InsufficientExecutionStackException)
        {
            meter.ReleaseTo(0);
            return meter.Problem is { } problem ? new CelError(problem) : TooCostly;
        }
    }

    /// <summary>The result of a <c>messageExpression</c>; null if it fails or is not one line of text.</summary>
    public string? EvaluateMessage(Func<string, object?> variables, CostBudget total) =>
        (Evaluate(variables, total) as string)?.Trim() is { Length: > 0 and <= MaxMessageLength } text && !text.Contains('\n')
            ? text
            : null;
}
