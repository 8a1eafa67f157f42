using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Tables;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Backups;

/// <summary>The places where a workload or a PersistentVolume names the nodes that it requires.</summary>
static class NodePins
{
    const string Required = "requiredDuringSchedulingIgnoredDuringExecution";

    public static IEnumerable<string> Of(JsonObject document) => Values(document).Select(value => value.AsText()).Distinct();

    /// <returns>The pairs that it used.</returns>
    public static (string Old, string New)[] Rename(JsonObject document, IReadOnlyDictionary<string, string> names)
    {
        List<(string, string)> used = [];
        foreach (var value in Values(document).ToArray())
        {
            if (!names.TryGetValue(value.AsText(), out var name) || name == value.AsText()) continue;
            used.Add((value.AsText(), name));
            if (value.Parent is JsonArray list) list[value.GetElementIndex()] = name;
            else value.Parent![value.GetPropertyName()] = name;
        }
        return [.. used.Distinct()];
    }

    static IEnumerable<JsonNode> Values(JsonObject document)
    {
        var spec = ClaimDocuments.TemplateOf(document)?["spec"];
        var affinity = document["kind"].AsText() == PersistentVolumeKind.Kind
            ? document.Below("spec", "nodeAffinity", "required")
            : spec.Below("affinity", "nodeAffinity", Required);
        var inTerms =
            from term in affinity.Below("nodeSelectorTerms") as JsonArray ?? []
            from list in (string[])["matchExpressions", "matchFields"]
            from test in term.Below(list) as JsonArray ?? []
            where test.Below("key").AsText() is NodeBook.HostnameLabel or "metadata.name" && test.Below("operator").AsText() == "In"
            from value in test.Below("values") as JsonArray ?? []
            select value;
        return inTerms.Append(spec.Below("nodeName")).Append(spec.Below("nodeSelector", NodeBook.HostnameLabel)).OfType<JsonNode>()
            .Where(value => value.AsText().Length > 0);
    }
}
