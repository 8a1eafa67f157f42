using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api;

/// <summary>Clients own the extended resources and the conditions of a node that it does not report itself.</summary>
sealed class NodeStatusWrites : ComputedStatusWrites
{
    protected override Task RefreshAsync(ApiCall call) => call.Cluster.RefreshAsync(WrittenNodeStatus.NameOf(call.Path.Name), call.Gone);

    protected override long WrittenAt(Found found) => SharedVersion.TimeOf(StoredOf(found)?.SharedVersion ?? 0);

    protected override StatusPlan Plan(ApiCall call, Found found, JsonNode? before, JsonNode? after)
    {
        var node = found.Cluster.View.Nodes.FirstOrDefault(one => one.Member.Name == call.Path.Name)
            ?? throw new RequestRejected(Statuses.NotAllowed($"node {call.Path.Name} has not joined, so it has no status to write to"));
        List<string> overwritten = [];
        var reported = NodeConditions.ListOf(node, found.Cluster).Select(condition => condition.Type).ToArray();
        var conditions = ConditionsOf(call, before, after, reported, overwritten);
        var capacity = CapacityOf(call, node, before, after, overwritten);
        ImmutableArray<ObjectField> fields =
        [
            new(WrittenNodeStatus.CapacityField, JsonBytes.Of(capacity)),
            new(WrittenNodeStatus.ConditionsField, JsonBytes.Of(new JsonArray([.. conditions.Values.Select(one => one.DeepClone())]))),
        ];
        if (WrittenNodeStatus.Merge(node.Member.Card, fields[0].Json) is null)
            throw Invalid(call, "status.capacity", "has too many extended resources: their names may take about 250 bytes in all");
        var name = WrittenNodeStatus.NameOf(call.Path.Name);
        Request? write = StoredOf(found) is { } stored ? new ReplaceObject(name, stored.Version, UnchangedFields.KeepRest(stored, fields))
            : capacity.Count + conditions.Count > 0 ? new CreateObject(name, "gossip.dev/v1", fields) : null;
        return new(write, overwritten);
    }

    static JsonObject CapacityOf(ApiCall call, NodeView node, JsonNode? before, JsonNode? after, List<string> overwritten)
    {
        var (own, capacity) = (Kinds.NodeKind.AmountsOf(node.Member.Card.Allocatable), new JsonObject());
        foreach (var (name, amount) in (after.Below("capacity") as JsonObject ?? []).OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            var milli = JsonQuantity.Milli(amount);
            if (own.ContainsKey(name) || !IsExtended(name))
            {
                if (milli != JsonQuantity.Milli(own[name])) overwritten.Add($"capacity[{name}]");
            }
            else if (milli is >= 0 && milli % 1000 == 0 && Core.Templates.NameGrammar.IsLabelKey(name)) capacity[name] = milli / 1000;
            else throw Invalid(call, $"status.capacity[{name}]", "must have a valid name, and be a whole number that is not negative");
        }
        foreach (var (name, amount) in after.Below("allocatable") as JsonObject ?? [])
            if (JsonQuantity.Milli(amount) is var milli && milli != JsonQuantity.Milli(before.Below("allocatable", name))
                && milli != JsonQuantity.Milli(after.Below("capacity", name))) overwritten.Add($"allocatable[{name}]");
        return capacity;
    }

    /// <summary>Gossip's own resources, such as devices, need more than a count.</summary>
    static bool IsExtended(string name) => name.Contains('/') && !name.StartsWith("gossip.dev/", StringComparison.Ordinal);

    static ObjectView? StoredOf(Found found) => found.Cluster.Find(WrittenNodeStatus.NameOf(found.Shown.Name.Name));
}
