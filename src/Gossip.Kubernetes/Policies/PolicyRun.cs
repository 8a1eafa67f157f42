using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Policies;

/// <param name="Index">Of the validation.</param>
/// <param name="Reason">Empty for the default.</param>
sealed record PolicyFailure(string Message, int Index = 0, string Reason = "")
{
    /// <summary>It denies the request, whatever the binding's actions are.</summary>
    public bool AlwaysDenies { get; init; }
}

/// <summary>One evaluation of a policy, for one request and one parameter object. It is also the value of <c>variables</c>.</summary>
sealed class PolicyRun(AdmissionPolicy policy, AdmissionVariables request, object parameters, Meter meter) : CelMap
{
    readonly CostBudget budget = new(CostBudget.PerObject, meter);
    readonly Dictionary<string, object> evaluated = [];

    public List<PolicyFailure> Failures { get; } = [];

    public List<(string Key, string Value)> Annotations { get; } = [];

    public override int Count => policy.Variables.Count;

    public override IEnumerable<object> Keys => policy.Variables.Keys;

    public static PolicyRun Of(AdmissionPolicy policy, AdmissionVariables request, object parameters, Meter meter)
    {
        var run = new PolicyRun(policy, request, parameters, meter);
        run.Evaluate();
        return run;
    }

    public override object? Find(object key)
    {
        if (key is not string name || !policy.Variables.TryGetValue(name, out var program)) return null;
        if (evaluated.TryGetValue(name, out var known)) return known;
        evaluated[name] = new CelError($"the variable {name} refers to itself"); // possible through dyn(variables)
        var result = meter.Keep(() => program.Evaluate(Variable, budget));
        if (result is CelError error) result = new CelError($"composited variable \"{name}\" fails to evaluate: {error.Message}");
        return evaluated[name] = result;
    }

    void Evaluate()
    {
        // As in Kubernetes, match conditions do not get the namespace.
        var (isMet, error) = MatchConditions.Evaluate(
            policy.Conditions, name => name == AdmissionVariables.Namespace ? CelNull.Value : Variable(name), meter);
        if (error is not null) AddError(new(error));
        if (!isMet) return;
        foreach (var (index, validation) in policy.Validations.Index())
        {
            var result = validation.Program.Evaluate(Variable, budget);
            if (result is true) continue;
            if (result is CelError && budget.WhySpent() is { } why)
            {
                AddError(new(why, index));
                return;
            }
            if (result is CelError) AddError(new(MatchConditions.Explain(validation.Program, result), index));
            else Failures.Add(new(MessageOf(validation), index, validation.Reason));
        }
        foreach (var (key, program) in policy.Annotations)
        {
            var result = program.Evaluate(Variable, budget);
            if (result is not (string or CelNull)) AddError(new(MatchConditions.Explain(program, result)) { AlwaysDenies = true });
            else if ((result as string)?.Trim() is { Length: > 0 } value) Annotations.Add((key, value));
        }
    }

    string MessageOf(AdmissionPolicy.Validation validation) => validation.MessageExpression?.EvaluateMessage(Variable, budget)
        ?? (validation.Message.Length > 0 ? validation.Message : $"failed expression: {validation.Program.Source}");

    void AddError(PolicyFailure failure)
    {
        if (!policy.IgnoresFailure) Failures.Add(failure);
    }

    object? Variable(string name) => name switch { "params" => parameters, "variables" => this, _ => request.Find(name) };
}
