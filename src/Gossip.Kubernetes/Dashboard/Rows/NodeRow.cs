using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Dashboard.Rows;

/// <summary>A node on the map.</summary>
static class NodeRow
{
    public static bool SeesVoters(Visitor visitor) => visitor.May(Visitor.OnHosts("get", "voters"));

    public static JsonObject ToJson(NodeView node, ClusterView view, Visitor visitor)
    {
        var (member, total) = (node.Member, node.Member.Card.Allocatable);
        Resources? free = member.HasPods && member.Capacity.IsNewerThan(Capacity.Unknown) ? member.Capacity.Free : null;
        return new JsonObject
        {
            ["name"] = member.Name,
            ["state"] = member.State.ToString().ToLowerInvariant(),
            ["ready"] = NodeConditions.ReadyCondition(node).Status == "True",
            ["cordoned"] = node.Unschedulable,
            ["voter"] = SeesVoters(visitor) && view.Voters?.Has(member.Id) == true,
            ["version"] = member.Release,
            ["conditions"] = Json.Texts(NodeConditions.Troubles(node, view)),
            ["cpu"] = Amount(total.Cpu.Value, free?.Cpu.Value),
            ["memory"] = Amount(total.Memory.Value, free?.Memory.Value),
        };
    }

    static JsonObject Amount(long capacity, long? free) =>
        new() { ["capacity"] = capacity, ["reserved"] = free is { } known ? Math.Max(0, capacity - known) : null };
}
