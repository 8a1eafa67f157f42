using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Libraries;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>The <c>matchConditions</c> of a webhook or a policy.</summary>
static class MatchConditions
{
    const int MaxCount = 64;

    public sealed record Outcome(bool IsMet, string? Error);

    public static CelProgram[] Compile(JsonNode? owner, IReadOnlyDictionary<string, CelType> variables) =>
        [.. Of(owner).Select(condition => new CelProgram(condition.Below("expression").AsText().Trim(), variables, CelType.Bool))];

    /// <summary>A condition that is false outweighs the errors of the others.</summary>
    public static Outcome Evaluate(IEnumerable<CelProgram> conditions, Func<string, object?> variables, Meter meter)
    {
        var budget = new CostBudget(CostBudget.PerMatch, meter);
        var errors = new List<string>();
        foreach (var condition in conditions)
        {
            var result = condition.Evaluate(variables, budget);
            if (result is true) continue;
            if (result is false) return new(false, null);
            if (budget.WhySpent() is { } why) return new(false, why);
            errors.Add(Explain(condition, result));
        }
        return new(errors.Count == 0, errors switch { [] => null, [var only] => only, _ => $"[{string.Join(", ", errors)}]" });
    }

    /// <summary>For a result that is an error or has the wrong type.</summary>
    public static string Explain(CelProgram program, object result) => program.Error is not null
        ? $"compilation error: {program.Error}"
        : $"expression '{program.Source}' resulted in error: {Names.Shorten(Evaluator.ErrorOf(result).Message, Findings.MaxLength)}";

    /// <param name="field">Of the owner.</param>
    public static IEnumerable<FieldError> Problems(JsonNode? owner, string field, IReadOnlyDictionary<string, CelType> variables)
    {
        field = $"{field}.matchConditions";
        if (Of(owner).Count > MaxCount) yield return new(field, FaultReason.Invalid, $"Too many: must have at most {MaxCount} items");
        var names = new HashSet<string>();
        foreach (var (i, program) in Compile(owner, variables).Index())
        {
            var name = Of(owner)[i].Below("name").AsText();
            if (ProblemOf(program, $"{field}[{i}].expression") is { } error) yield return error;
            if (NamedFormats.QualifiedName(name) is { } problem) yield return FieldError.Invalid($"{field}[{i}].name", name, problem);
            else if (!names.Add(name)) yield return FieldError.Duplicate($"{field}[{i}].name", name);
        }
    }

    public static FieldError? ProblemOf(CelProgram? program, string field) =>
        program?.Error is null ? null
        : program.Source.Length == 0 ? FieldError.Required(field)
        : FieldError.Invalid(field, program.Source, program.Error);

    static JsonArray Of(JsonNode? owner) => owner.Below("matchConditions") as JsonArray ?? [];
}
