using System.Text.Json.Nodes;
using Gossip.Core.Tables.Quotas;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>A quota has amounts. One with scopes counts pods, and so limits only what pods take.</summary>
sealed class QuotaRule : ManifestRule
{
    static readonly string[] Scopes =
        ["Terminating", "NotTerminating", "BestEffort", "NotBestEffort", "PriorityClass", "CrossNamespacePodAffinity"];

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        var selectors = spec.Below("scopeSelector", "matchExpressions") as JsonArray ?? [];
        foreach (var scope in spec["scopes"] as JsonArray ?? []) findings.OneOf("spec.scopes", scope, Scopes);
        foreach (var selector in selectors) CheckSelector(selector, "spec.scopeSelector.matchExpressions", findings);
        string[] scopes =
            [.. (spec["scopes"] as JsonArray ?? []).Concat(selectors.Select(one => one.Below("scopeName"))).Select(name => name.AsText())];
        foreach (var scope in scopes.Where(scope => scopes.Contains($"Not{scope}")))
            findings.Fault("spec.scopes", spec, FaultReason.Invalid, $"has both {scope} and Not{scope}, so it counts no pod");
        foreach (var (name, amount) in spec["hard"] as JsonObject ?? [])
        {
            var field = Findings.Key("spec.hard", name);
            if (ResourceList.Parse(name, JsonQuantity.Text(amount)) is null)
                findings.Fault(field, amount, FaultReason.Invalid, "is not a quantity such as 10, 500m or 4Gi");
            else if (scopes.FirstOrDefault(scope => !Applies(scope, name)) is { } scope)
                findings.Fault(field, amount, FaultReason.Invalid, $"cannot be limited in the scope {scope}: put it in another quota");
        }
    }

    static bool Applies(string scope, string resource) => resource == "pods" || resource.Contains('/', StringComparison.Ordinal)
        || scope != "BestEffort" && Usage.Canonical(resource).Split('.') is ["requests" or "limits", not "storage"];

    static void CheckSelector(JsonNode? selector, string field, Findings findings)
    {
        var (scope, operation) = (selector.Below("scopeName").AsText(), selector.Below("operator").AsText());
        findings.OneOf($"{field}.scopeName", scope, Scopes);
        string[] operators = scope is "" or "PriorityClass" ? ["In", "NotIn", "Exists", "DoesNotExist"] : ["Exists"];
        findings.OneOf($"{field}.operator", operation, operators);
        if (operation.Length > 0 && operation is "In" or "NotIn" != selector.Below("values") is JsonArray { Count: > 0 })
            findings.Fault($"{field}.values", selector, FaultReason.Invalid, "must be given for In and NotIn, and only for those");
    }
}
