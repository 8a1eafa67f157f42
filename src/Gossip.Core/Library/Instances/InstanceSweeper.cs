using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Removes the rows that ended pods of instances leave behind. Other pods' rows are reused, or go with their workload.</summary>
sealed class InstanceSweeper(SlotTable slots, IMemberList members, ITables tables, IRowWriter writer) : INodePart, ISlotObserver
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);

    HashSet<Uid> marked = [];
    Instant? due;

    public void OnSynced(Turn turn) => due = turn.Monotonic + Interval;

    public void OnSlot(PodId pod, Turn turn)
    {
        if (pod.Template == InstanceSetKind.TemplateHash) due ??= turn.Monotonic + Interval;
    }

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic >= due && members.Authority.State != AuthorityState.Returning) Sweep(turn);
    }

    void Sweep(Turn turn)
    {
        var found = Unneeded(turn.Monotonic).ToHashSet();
        // Only at the second sight, because a pod's rows can arrive before its instance.
        if (members.Live is [var first, ..] && first.Id == members.Self)
            foreach (var row in found.Where(marked.Contains)) writer.Remove(row, turn);
        marked = found;
        due = found.Count > 0 ? turn.Monotonic + Interval : null;
    }

    IEnumerable<Uid> Unneeded(Instant now)
    {
        var ended = slots.Objects.OfKind(InstanceSetKind.Kind, InstanceSetKind.Namespace)
            .SelectMany(set => slots.Garbage.PodsOf(set.Uid, null)).Select(pod => pod.Facts).ToArray();
        var placements = ended.SelectMany(pod => pod.Admissions).Concat(slots.Instances.Ending.SelectMany(slot => slot.Admissions));
        return ended.SelectMany(pod => pod.Rows).Distinct().Where(row => !IsShared(row))
            .Concat(placements.Where(one => !slots.Nodes.Answers(one.Node, TimeSpan.Zero, now)).Select(one => one.Uid));
    }

    /// <summary>The summary of a round stays while any of its pods does.</summary>
    bool IsShared(Uid row) => tables.Find(row) is { Kind: RowKind.Summary } summary
        && Array.Exists(PodFacts.PodsOfSummary(summary), pod => slots.Find(pod) is not null);
}
