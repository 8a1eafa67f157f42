using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.CustomKinds.Validations;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Policies;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// The part of a write's validation that needs CEL: a custom object meets its rules, and new expressions and patterns compile. These are
/// not manifest rules, because they depend on the stored object, and must not reject what an earlier release stored.
/// </summary>
static class ExpressionChecks
{
    /// <param name="result">Makes the object as an update would store it.</param>
    /// <param name="old">Null for a create.</param>
    /// <exception cref="RequestRejected"/>
    public static async ValueTask CheckAsync(
        Submission submission, Func<JsonObject> result, JsonObject? old, ClusterAccess node, ClusterIndex cluster, CancellationToken ct)
    {
        var requester = node.Admission.Requester;
        if (submission.Kind is CustomKind kind)
        {
            if (SchemaRules.Of(kind) is not { } rules) return;
            var root = kind.Normalize(old is null ? submission.Root : result());
            if (old is null && kind.StatusIs == StatusRole.WrittenApart) root.Remove(ManifestMapper.Status); // its default
            var oldRoot = old is null ? null : kind.Normalize(old);
            var check = await submission.Deadline.RunAsync(meter => new RuleCheck(rules, root, oldRoot, meter), ct);
            foreach (var warning in check.Warnings) requester?.Warn($"{warning}");
            var isWaived = requester?.MaySkipRulesOf(kind, cluster) == true;
            Report(check.Errors, isWaived, submission, requester);
        }
        else if (!submission.OfStatus && HasExpressions(submission.Kind))
            await CheckExpressionsAsync(submission, old, node, cluster, ct);
    }

    static bool HasExpressions(ServedKind kind) => kind is AdmissionPolicyKind or WebhookConfigurationKind or CustomResourceDefinitionKind;

    static async Task CheckExpressionsAsync(
        Submission submission, JsonObject? old, ClusterAccess node, ClusterIndex cluster, CancellationToken ct)
    {
        var requester = node.Admission.Requester;
        if (submission.Kind is AdmissionPolicyKind && requester is not null)
            Report([.. ParamAccess.Problems(submission, old, requester.Caller, node, cluster)], isWaived: false, submission, requester);
        var problems = await ProblemsAsync(submission.Root);
        if (problems.Count == 0) return;
        var known = (old is null ? [] : await ProblemsAsync(old)).Select(problem => problem.Message).ToHashSet();
        Report(problems.FindAll(problem => known.Contains(problem.Message)), isWaived: true, submission, requester);
        Report(problems.FindAll(problem => !known.Contains(problem.Message)), requester is { IsRestoring: true }, submission, requester);

        ValueTask<List<FieldError>> ProblemsAsync(JsonObject root) =>
            submission.Deadline.RunAsync(meter => Problems(submission.Kind, root, meter), ct);
    }

    static List<FieldError> Problems(ServedKind kind, JsonObject root, Meter meter)
    {
        var length = ExpressionSize.Of(root);
        meter.ReleaseTo(0);
        if (length > ExpressionSize.MaxCharacters)
            return [FieldError.Forbidden("<nil>", $"its expressions and patterns have over {ExpressionSize.MaxCharacters} characters")];
        // Asking for the memory first makes large ones take turns.
        if (!meter.HasRoom(length * ExpressionSize.BytesPerCharacter)) return [FieldError.Forbidden("<nil>", meter.Problem!)];
        if (kind == AdmissionPolicyKind.Policy) return [.. PolicyProblems.OfPolicy(root["spec"])];
        if (kind == AdmissionPolicyKind.Binding) return [.. PolicyProblems.OfBinding(root["spec"])];
        if (kind is WebhookConfigurationKind)
            return [.. (root["webhooks"] as JsonArray ?? [])
                .SelectMany((hook, i) => MatchConditions.Problems(hook, $"webhooks[{i}]", AdmissionVariables.Types))];
        var problems = SchemaRules.OfDefinition(root).SelectMany(version => version.All).SelectMany(rule => rule.Problems);
        var misplaced =
            from version in (root.Below("spec", "versions") as JsonArray ?? []).Index()
            where SchemaRules.HasMisplaced(version.Item.Below("schema", "openAPIV3Schema"))
            select FieldError.Forbidden(
                $"spec.versions[{version.Index}].schema",
                "CEL rules under allOf, anyOf, oneOf or not would not be enforced: move them to the field itself");
        return [.. problems.Concat(misplaced).Concat(SchemaPatterns.Problems(root)).Take(StructuralSchema.MaxFindings)];
    }

    static void Report(List<FieldError> errors, bool isWaived, Submission submission, Requester? requester)
    {
        if (errors.Count > 0 && !isWaived) throw FieldError.Reject(submission.Kind, submission.Name.Name, errors);
        foreach (var error in errors)
            requester?.Warn($"{Requester.NotEnforced}{submission.Kind.Kind} {submission.Name.Name} is invalid: {error}");
    }
}
