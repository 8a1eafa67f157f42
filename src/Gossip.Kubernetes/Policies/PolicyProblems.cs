using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel.Libraries;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Policies;

/// <summary>What makes the spec of a policy or a binding invalid, besides the required fields that KubernetesLimits.txt lists.</summary>
static class PolicyProblems
{
    public static IEnumerable<FieldError> OfPolicy(JsonNode? spec)
    {
        var policy = new AdmissionPolicy(spec);
        List<FieldError?> errors =
        [
            .. FieldError.OneOf("spec.failurePolicy", spec.Below("failurePolicy"), "Fail", "Ignore"),
            .. OfMatch(spec.Below("matchConstraints"), "spec.matchConstraints"),
            .. MatchConditions.Problems(spec, "spec", policy.ConditionTypes),
        ];
        if (policy.ParamKind is ("", _)) errors.Add(FieldError.Required("spec.paramKind.apiVersion"));
        if (policy.ParamKind is (_, "")) errors.Add(FieldError.Required("spec.paramKind.kind"));
        if (policy is { Validations: [], Annotations: [] })
            foreach (var field in (string[])["spec.validations", "spec.auditAnnotations"])
                errors.Add(FieldError.Required(field, "validations or auditAnnotations must contain at least one item"));
        foreach (var (i, (name, program)) in policy.Variables.Index())
        {
            if (name.Length == 0 || char.IsAsciiDigit(name[0]) || !name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_'))
                errors.Add(FieldError.Invalid($"spec.variables[{i}].name", name, "name is not a valid CEL identifier"));
            errors.Add(MatchConditions.ProblemOf(program, $"spec.variables[{i}].expression"));
        }
        foreach (var (i, validation) in policy.Validations.Index())
        {
            var field = $"spec.validations[{i}]";
            errors.Add(MatchConditions.ProblemOf(validation.Program, $"{field}.expression"));
            errors.Add(MatchConditions.ProblemOf(validation.MessageExpression, $"{field}.messageExpression"));
            if (validation.Message.Contains('\n'))
                errors.Add(FieldError.Invalid($"{field}.message", validation.Message, "message must not contain line breaks"));
            if (validation.Reason.Length > 0)
                errors.AddRange(FieldError.OneOf($"{field}.reason", validation.Reason, "Forbidden", "Invalid", "RequestEntityTooLarge"));
        }
        foreach (var (i, (key, value)) in policy.Annotations.Index())
        {
            if (NamedFormats.QualifiedName($"policy/{key}") is { } problem)
                errors.Add(FieldError.Invalid($"spec.auditAnnotations[{i}].key", key, problem));
            errors.Add(MatchConditions.ProblemOf(value, $"spec.auditAnnotations[{i}].valueExpression"));
        }
        return errors.OfType<FieldError>();
    }

    public static IEnumerable<FieldError> OfBinding(JsonNode? spec)
    {
        List<FieldError> errors = [.. OfMatch(spec.Below("matchResources"), "spec.matchResources")];
        var actions = new PolicyBinding("", spec).Actions;
        if (actions.Contains("Deny") && actions.Contains("Warn"))
            errors.Add(new("spec.validationActions", FaultReason.Invalid, "Invalid value: must not contain both Deny and Warn"));
        if (spec.Below("paramRef") is not JsonObject reference) return errors;
        var hasName = reference["name"].AsText().Length > 0;
        if (hasName && reference["selector"] is not null)
            foreach (var field in (string[])["name", "selector"])
                errors.Add(FieldError.Forbidden($"spec.paramRef.{field}", "name and selector are mutually exclusive"));
        if (!hasName && reference["selector"] is null)
            errors.Add(FieldError.Required("spec.paramRef", "one of name or selector must be specified"));
        const string NotFound = "spec.paramRef.parameterNotFoundAction";
        if (reference["parameterNotFoundAction"] is not { } action) errors.Add(FieldError.Required(NotFound));
        else errors.AddRange(FieldError.OneOf(NotFound, action, "Deny", "Allow"));
        return errors.Concat(OfSelector(reference["selector"], "spec.paramRef.selector"));
    }

    static IEnumerable<FieldError> OfMatch(JsonNode? match, string field) =>
    [
        .. FieldError.OneOf($"{field}.matchPolicy", match.Below("matchPolicy"), "Equivalent", "Exact"),
        .. OfSelector(match.Below("namespaceSelector"), $"{field}.namespaceSelector"),
        .. OfSelector(match.Below("objectSelector"), $"{field}.objectSelector"),
    ];

    static IEnumerable<FieldError> OfSelector(JsonNode? selector, string field) =>
        selector is not null && Selector.TryRead(JsonBytes.Of(selector), out var problem) is null
            ? [new(field, FaultReason.Invalid, problem)]
            : [];
}
