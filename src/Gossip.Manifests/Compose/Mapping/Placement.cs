using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary><c>deploy.placement</c> as affinities and spread constraints.</summary>
sealed class Placement(Service service, Diagnostics diagnostics)
{
    const string Hostname = "kubernetes.io/hostname", NodeLabels = "node.labels.";
    const string Required = "requiredDuringSchedulingIgnoredDuringExecution";

    readonly Entry placement = service.Deploy["placement"];

    public bool IsOnePerNode => placement["max_replicas_per_node"].Number == 1;

    /// <param name="shared">Constraints of other services, which hold for this one too.</param>
    public JsonObject? Affinity(IEnumerable<Entry> shared)
    {
        var most = placement["max_replicas_per_node"];
        if (most.Number > 1 && most.Number < service.Replicas.Number)
            diagnostics.Error(most, "can only be 1: set that, or remove it, since replicas are spread evenly by default");
        else if (most.Number > 1) diagnostics.Warn(most, "has no effect above 1: replicas are spread evenly");
        var term = Map(("matchExpressions", List(service.Constraints.Concat(shared).DistinctBy(each => each.Text).Select(Constraint))));
        var apart = IsOnePerNode ? Map(("labelSelector", service.Selector()), ("topologyKey", Hostname)) : null;
        return Map(
            ("nodeAffinity", Map((Required, Map(("nodeSelectorTerms", List(term)))))), ("podAntiAffinity", Map((Required, List(apart)))));
    }

    public JsonArray? Spread() => List(placement["preferences"].Items.Select(preference =>
    {
        if (LabelOf(preference["spread"].Text ?? "") is { } label)
            return Map(
                ("maxSkew", 1), ("topologyKey", label), ("whenUnsatisfiable", "ScheduleAnyway"),
                ("labelSelector", service.Selector()));
        diagnostics.Error(preference, "must be 'spread: node.labels.NAME'");
        return null;
    }));

    JsonObject? Constraint(Entry constraint)
    {
        var isEqual = !constraint.Text!.Contains("!=", StringComparison.Ordinal);
        var sides = constraint.Text.Split(isEqual ? "==" : "!=", 2, StringSplitOptions.TrimEntries);
        if (sides is [var key, var value] && LabelOf(key) is { } label && Names.Value(value) is null)
            return Map(("key", label), ("operator", isEqual ? "In" : "NotIn"), ("values", TextList([value])));
        if (sides is ["node.role", _]) diagnostics.Warn(constraint, "has no effect: nodes have no roles, so use node.labels.NAME");
        else if (sides is not ["node.platform.os", var system] || isEqual != (system == "linux"))
            diagnostics.Error(constraint, "is not supported: compare node.hostname or node.labels.NAME with == or !=");
        return null;
    }

    static string? LabelOf(string key) => key == "node.hostname" ? Hostname
        : key.StartsWith(NodeLabels, StringComparison.Ordinal) && Names.Key(key[NodeLabels.Length..]) is null ? key[NodeLabels.Length..]
        : null;
}
