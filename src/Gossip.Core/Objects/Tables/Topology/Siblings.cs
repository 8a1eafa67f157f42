using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Topology;

/// <summary>How many of a pod's siblings are on or near a node. Less is better, and earlier fields decide first.</summary>
/// <param name="Constrained">Pods that its <c>ScheduleAnyway</c> constraints count in the node's domains.</param>
/// <param name="Nearness">
/// For a StatefulSet, minus the distance to the nearest ordinal on the node. A scale-down removes the highest ordinals, so neighbouring
/// ordinals belong on different nodes.
/// </param>
readonly record struct Crowding(int Constrained, int OnNode, int InZone, int Nearness) : IComparable<Crowding>
{
    public int CompareTo(Crowding other) =>
        Constrained != other.Constrained ? Constrained.CompareTo(other.Constrained)
        : OnNode != other.OnNode ? OnNode.CompareTo(other.OnNode)
        : InZone != other.InZone ? InZone.CompareTo(other.InZone)
        : Nearness.CompareTo(other.Nearness);

    public static bool operator <(Crowding left, Crowding right) => left.CompareTo(right) < 0;
    public static bool operator >(Crowding left, Crowding right) => left.CompareTo(right) > 0;
    public static bool operator <=(Crowding left, Crowding right) => left.CompareTo(right) <= 0;
    public static bool operator >=(Crowding left, Crowding right) => left.CompareTo(right) >= 0;
}

/// <summary>
/// Counts, by node and zone, the replicas that are spread together. Those are the pods of one template, so that a rollout ends evenly
/// wherever the old pods were. A StatefulSet replaces its pods one by one, so all its templates count together.
/// </summary>
sealed class Siblings
{
    public const string ZoneLabel = "topology.kubernetes.io/zone";

    sealed class Holder(string zone)
    {
        public string Zone { get; set; } = zone;
        public List<int> Ordinals { get; init; } = [];
    }

    readonly Dictionary<PodId, NodeId> nodeOf = [];
    readonly Dictionary<NodeId, Holder> holders = [];
    readonly Dictionary<string, int> zones = new(StringComparer.Ordinal);
    readonly ulong? template;

    /// <param name="member">Any of the pods.</param>
    public Siblings(Slot member) => template = ObjectKinds.WorkloadOf(member.Workload) is { HasPlaces: true } ? null : member.Id.Template;

    Siblings(Siblings other)
    {
        template = other.template;
        nodeOf = new(other.nodeOf);
        zones = new(other.zones, StringComparer.Ordinal);
        foreach (var (node, holder) in other.holders) holders.Add(node, new Holder(holder.Zone) { Ordinals = [.. holder.Ordinals] });
    }

    /// <summary>One with the same counts, which changes by itself from now on.</summary>
    public Siblings Copy() => new(this);

    /// <summary>They belong to a StatefulSet, whose highest ordinals are removed first.</summary>
    public bool AreOrdered => template is null;

    /// <summary>Nodes without the label count as one zone.</summary>
    public static string ZoneOf(Labels node) => node[ZoneLabel] ?? "";

    /// <summary>Whether a pod of the same workload belongs to these.</summary>
    public bool Includes(PodId pod) => template is null || template == pod.Template;

    public void Set(PodId pod, NodeId node, string zone)
    {
        if (nodeOf.TryGetValue(pod, out var known) && known == node) return;
        Remove(pod);
        if (!holders.TryGetValue(node, out var holder)) holders.Add(node, holder = new Holder(zone));
        nodeOf.Add(pod, node);
        holder.Ordinals.Add(pod.Ordinal);
        AddToZone(holder.Zone, 1);
    }

    public void Remove(PodId pod)
    {
        if (!nodeOf.Remove(pod, out var node)) return;
        var holder = holders[node];
        holder.Ordinals.Remove(pod.Ordinal);
        AddToZone(holder.Zone, -1);
        if (holder.Ordinals.Count == 0) holders.Remove(node);
    }

    public int On(NodeId node) => holders.TryGetValue(node, out var holder) ? holder.Ordinals.Count : 0;

    /// <param name="pod">Is not counted itself: remove it first.</param>
    /// <param name="zone">The node's zone now. If it was relabelled, its pods move to that zone.</param>
    public Crowding CrowdingOf(PodId pod, NodeId node, string zone, int constrained)
    {
        if (!holders.TryGetValue(node, out var holder)) return new Crowding(constrained, 0, zones.GetValueOrDefault(zone), 0);
        if (holder.Zone != zone)
        {
            AddToZone(holder.Zone, -holder.Ordinals.Count);
            AddToZone(holder.Zone = zone, holder.Ordinals.Count);
        }
        var distance = AreOrdered ? int.MaxValue : 0;
        if (AreOrdered)
            foreach (var ordinal in holder.Ordinals) distance = Math.Min(distance, Math.Abs(ordinal - pod.Ordinal));
        return new Crowding(constrained, holder.Ordinals.Count, zones[zone], -distance);
    }

    void AddToZone(string zone, int pods) => zones[zone] = zones.GetValueOrDefault(zone) + pods;
}
