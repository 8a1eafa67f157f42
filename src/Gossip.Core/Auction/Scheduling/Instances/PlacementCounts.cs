using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <param name="Settled">Without those of this second and the last, which other nodes may not have heard of.</param>
/// <param name="PerSecond">Those of the latest second that is settled.</param>
readonly record struct PlacementCount(int Total, int Settled, int PerSecond);

/// <summary>Counts the placements of each set on a host, from the first time that the host is asked about.</summary>
sealed class PlacementCounts(SlotTable slots) : INodePart, IRowObserver
{
    readonly HashSet<NodeId> hosts = []; // looked up only

    /// <summary>By the second of their placement; without one, the total. Looked up only.</summary>
    readonly Dictionary<(Uid Set, NodeId Host, long? Second), int> counts = [];

    public PlacementCount Of(Uid set, NodeId host, WallTime now)
    {
        if (hosts.Add(host))
            foreach (var placement in slots.AdmissionsOf(host)) Count(placement, 1);
        var second = now.UnixMilliseconds / 1000;
        var recent = In(second - 1) + In(second) + In(second + 1); // The host's clock may be ahead.
        return new PlacementCount(In(null), In(null) - recent, In(second - 2));

        int In(long? time) => counts.GetValueOrDefault((set, host, time));
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (hosts.Count == 0 || change.Kind != RowKind.Admission) return;
        var (before, after) = slots.LastAdmission;
        if (before is null && after is not null) Count(after, 1);
        if (before is not null && after is null) Count(before, -1);
    }

    void Count(Admission placement, int change)
    {
        if (placement.Run.Pod.Template != InstanceSetKind.TemplateHash || !hosts.Contains(placement.Node)) return;
        Add(null);
        Add(placement.AdmittedAt.UnixMilliseconds / 1000);

        void Add(long? second)
        {
            var key = (placement.Run.Pod.Workload, placement.Node, second);
            counts[key] = counts.GetValueOrDefault(key) + change;
            if (counts[key] == 0) counts.Remove(key);
        }
    }
}
