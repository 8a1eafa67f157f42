using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>LimitRanges: what one pod or container of a namespace may ask for, and what it gets when it does not say.</summary>
[method: SetsRequiredMembers]
sealed class LimitRangeKind() : StoredKind(typeof(V1LimitRange), "limits")
{
    static readonly (string From, string To)[] Fallbacks = [("max", "default"), ("default", "defaultRequest"), ("min", "defaultRequest")];

    public static readonly LimitRangeKind Instance = new();

    public override IReadOnlyList<Column> Columns { get; } = [Column.OfName, Column.At("Created At", "metadata.creationTimestamp")];

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new LimitRangeRule()];

    /// <summary>Spells out the defaults that follow from the other amounts, as Kubernetes does.</summary>
    public override JsonObject Normalize(JsonObject root)
    {
        var normal = (JsonObject)root.DeepClone();
        foreach (var item in (normal.Below("spec", "limits") as JsonArray ?? []).OfType<JsonObject>())
        {
            if (item["type"].AsText() != "Container") continue;
            foreach (var (from, to) in Fallbacks)
                foreach (var (name, amount) in item[from] as JsonObject ?? [])
                    ((item[to] ??= new JsonObject()) as JsonObject)?.TryAdd(name, amount?.DeepClone());
        }
        return normal;
    }
}
