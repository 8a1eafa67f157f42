using System.Text.Json.Nodes;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>What a terminating namespace is waiting for.</summary>
static class NamespaceConditions
{
    public static JsonArray Of(ObjectView @namespace, ClusterIndex cluster)
    {
        ObjectView[] left = [.. cluster.View.ObjectIndex.InNamespace(@namespace.Name.Name)];
        var kinds = left.CountBy(held => held.Name.Kind).Select(kind => $"{kind.Key} has {kind.Value} resource instances");
        var finalizers = left.SelectMany(held => held[Fields.Finalizers] is { } json ? JsonNode.Parse(json.Span) as JsonArray ?? [] : [])
            .CountBy(name => name.AsText()).Select(name => $"{name.Key} in {name.Value} resource instances");
        return
        [
            Condition("NamespaceContentRemaining", [.. kinds], "SomeResourcesRemain", "ContentRemoved", "Some resources are remaining"),
            Condition("NamespaceFinalizersRemaining", [.. finalizers], "SomeFinalizersRemain", "ContentHasNoFinalizers",
                "Some content in the namespace has finalizers remaining"),
        ];

        JsonNode Condition(string type, string[] items, string some, string none, string lead) => new JsonObject
        {
            ["type"] = type,
            ["status"] = items.Length > 0 ? "True" : "False",
            ["lastTransitionTime"] = ShownTime.Of(@namespace.Deletion!.Value.At.UnixMilliseconds),
            ["reason"] = items.Length > 0 ? some : none,
            ["message"] = items.Length > 0 ? $"{lead}: {string.Join(", ", items)}" : "",
        };
    }
}
