using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds.Validations;

/// <summary>One entry of <c>x-kubernetes-validations</c>, compiled. Immutable.</summary>
sealed class ValidationRule
{
    readonly CelProgram? messageExpression;
    readonly string message, reason, type;
    readonly string? fieldPath;

    /// <param name="field">Where it is in the schema.</param>
    /// <param name="uncorrelated">The list above it whose old items cannot be identified, if there is one.</param>
    public ValidationRule(JsonObject rule, CelSchema schema, string field, string? uncorrelated)
    {
        Field = field;
        type = schema.JsonType;
        message = rule["message"].AsText().Trim();
        reason = rule["reason"].AsText();
        fieldPath = SpellPath(rule["fieldPath"].AsText(), schema);
        HasOptionalOldSelf = rule["optionalOldSelf"]?.ToJsonString() == "true";
        Dictionary<string, CelType> variables = new()
        {
            ["self"] = schema.Type,
            ["oldSelf"] = HasOptionalOldSelf ? CelType.Optional.With(schema.Type) : schema.Type,
        };
        Program = new(rule["rule"].AsText(), variables, CelType.Bool);
        if (rule["messageExpression"].AsText() is { Length: > 0 } source) messageExpression = new(source, variables, CelType.String);
        Problems = [.. FieldProblems(rule)];
        if (Problems.Count == 0) Problems = [.. CompileProblems(rule, uncorrelated)];
    }

    public string Field { get; }

    public CelProgram Program { get; }

    public bool HasOptionalOldSelf { get; }

    public bool IsTransition => Program.Uses("oldSelf");

    /// <summary>What Kubernetes would reject its definition for, except a function that only its message needs.</summary>
    public IReadOnlyList<FieldError> Problems { get; }

    /// <summary>As errors call it.</summary>
    string Title => message.Length > 0 ? message : Program.Source.Trim();

    /// <summary>The error for a result other than true.</summary>
    public FieldError Explain(object result, string path, Func<string, object?> variables, CostBudget budget)
    {
        if (Program.Error is not null)
            return Invalid(
                path, $"rule compile error ({Program.Problem}), so correct the CustomResourceDefinition: {Program.Source.Trim()}");
        if (result is CelError error) return Invalid(path, Explain(error));
        if (fieldPath is { Length: > 0 }) path = path.Length == 0 ? fieldPath : $"{path}.{fieldPath}";
        var detail = messageExpression?.EvaluateMessage(variables, budget) ?? (message.Length > 0 ? message : $"failed rule: {Title}");
        return reason switch
        {
            "FieldValueForbidden" => FieldError.Forbidden(OrRoot(path), detail),
            "FieldValueRequired" => FieldError.Required(OrRoot(path), detail),
            "FieldValueDuplicate" => FieldError.Duplicate(OrRoot(path), type),
            _ => Invalid(path, detail),
        };
    }

    /// <summary>The error for the rule at which a limit of the whole write was reached.</summary>
    public FieldError Stopped(string path, string why) =>
        Invalid(path, why == CostBudget.SpentMessage ? why : $"{why}. Stopped at rule: {Title}");

    FieldError Invalid(string path, string detail) =>
        FieldError.Invalid(OrRoot(path), type, Names.Shorten(detail, 2 * Findings.MaxLength));

    /// <summary>As errors spell it, such as <c>labels[a.b]</c>; null if the schema has no such field.</summary>
    static string? SpellPath(string path, CelSchema schema)
    {
        if (FieldPath.Parse(path) is not { } names) return null;
        var spelled = "";
        foreach (var name in names)
        {
            if (schema.Properties.TryGetValue(name, out var inner)) spelled += spelled.Length == 0 ? name : $".{name}";
            else if (schema is { JsonType: "object", Element: not null }) spelled += $"[{name}]";
            else return null;
            schema = inner ?? schema.Element!;
        }
        return spelled;
    }

    static string OrRoot(string path) => path.Length == 0 ? "<nil>" : path;

    string Explain(CelError error) =>
        error == CelProgram.TooCostly
            ? $"'{error.Message}': no further validation rules will be run due to call cost exceeds limit for rule: {Title}"
        : error == CelError.NoOverload
            ? $"'{error.Message}': call arguments did not match a supported operator, function or macro signature for rule: {Title}"
        : $"{error.Message} evaluating rule: {Title}";

    IEnumerable<FieldError> FieldProblems(JsonObject rule)
    {
        if (string.IsNullOrWhiteSpace(Program.Source)) yield return FieldError.Required($"{Field}.rule", "rule is not specified");
        if (message.AsSpan().ContainsAny('\n', '\r'))
            yield return FieldError.Invalid($"{Field}.message", rule["message"].AsText(), "message must not contain line breaks");
        string[] reasons = ["FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"];
        foreach (var error in FieldError.OneOf($"{Field}.reason", rule["reason"], reasons)) yield return error;
        if (fieldPath is null)
            yield return FieldError.Invalid($"{Field}.fieldPath", rule["fieldPath"].AsText(), "fieldPath must be a valid path");
    }

    IEnumerable<FieldError> CompileProblems(JsonObject rule, string? uncorrelated)
    {
        if (Program.Error is { } error)
            yield return FieldError.Invalid(
                $"{Field}.rule", Program.Source, Program.HasWrongType ? "cel expression must evaluate to a bool" : error);
        if (Program.Error is not null) yield break;
        if (messageExpression is { Error: { } why, MissingFunction: null })
            yield return FieldError.Invalid(
                $"{Field}.messageExpression", messageExpression.Source,
                $"messageExpression {(messageExpression.HasWrongType ? "must evaluate to a string" : why)}");
        if (IsTransition && uncorrelated is not null)
            yield return FieldError.Invalid(
                $"{Field}.rule", Program.Source,
                $"oldSelf cannot be used on the uncorrelatable portion of the schema within {uncorrelated}");
        if (!IsTransition && rule["optionalOldSelf"] is { } given)
            yield return new(
                $"{Field}.optionalOldSelf", FaultReason.Invalid, $"Invalid value: {given}: may not be set if oldSelf is not used in rule");
    }
}
