using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// A definition names its kind in full, in a group of its own, with a schema for each version.
/// </summary>
sealed class DefinitionRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec)
        {
            findings.Fault("spec", manifest.Root, FaultReason.Missing, "is missing: set group, names, scope and versions");
            return;
        }
        var (group, plural) = (spec["group"].AsText(), spec.Below("names", "plural").AsText());
        foreach (var (field, value) in ((string, JsonNode?)[])[("group", spec["group"]), ("names.plural", spec.Below("names", "plural")),
            ("names.kind", spec.Below("names", "kind")), ("scope", spec["scope"])])
            if (value.AsText().Length == 0) findings.Fault($"spec.{field}", spec, FaultReason.Missing, "is missing");
        findings.OneOf("spec.scope", spec["scope"], "Namespaced", "Cluster");
        if (manifest.Name != $"{plural}.{group}")
            findings.Fault("metadata.name", manifest.Metadata?["name"], FaultReason.Invalid,
                $"must be spec.names.plural+\".\"+spec.group: {plural}.{group}");
        if (!group.Contains('.', StringComparison.Ordinal) || ServedKinds.All.Any(known => known.Group == group))
            findings.Fault("spec.group", spec["group"], FaultReason.Forbidden,
                $"'{group}' is a built-in group: use one in your own domain");
        findings.OneOf("spec.conversion.strategy", spec.Below("conversion", "strategy"), "None", "Webhook");
        if (spec.Below("conversion", "strategy").AsText() == "Webhook")
            WebhooksRule.CheckClient(
                spec.Below("conversion", "webhook") ?? new JsonObject(), "conversionReviewVersions", "spec.conversion.webhook", findings);
        CheckVersions(spec, findings);
    }

    static void CheckVersions(JsonObject spec, Findings findings)
    {
        var versions = (spec["versions"] as JsonArray ?? []).OfType<JsonObject>().ToArray();
        if (versions.Count(version => version["storage"]?.ToJsonString() == "true") != 1)
            findings.Fault("spec.versions", spec["versions"] ?? spec, FaultReason.Invalid,
                "must have exactly one version marked as storage version");
        for (var i = 0; i < versions.Length; i++)
        {
            findings.FaultIf(Names.Label(versions[i]["name"].AsText()), $"spec.versions[{i}].name", versions[i]);
            if (versions[i].Below("schema", "openAPIV3Schema") is not JsonObject)
                findings.Fault($"spec.versions[{i}].schema.openAPIV3Schema", versions[i], FaultReason.Missing, "schemas are required");
        }
    }
}
