using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Nodes;

/// <summary>
/// Records that a node was lost alone, as a <see cref="SettledLossKind"/> object. Without that, a host that starts later could not tell
/// nodes that were lost one by one from all homes of a queue behind one cut.
/// </summary>
sealed class LossSettlement(IMemberList members, Coordinator coordinator, Catalog objects, IRowWriter writer) : INodePart
{
    /// <summary>Long enough to notice a second loss that began at the same time, and to copy the jobs that are running.</summary>
    static readonly TimeSpan SettlesAfter = TimeSpan.FromSeconds(15);

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    (NodeId Node, Incarnation Life)? candidate;
    Instant since, lookAt;
    bool hasSynced;

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < lookAt) return;
        lookAt = turn.Monotonic + Interval;
        var lost = FindOnlyLoss();
        (NodeId, Incarnation)? found = lost is null ? null : (lost.Id, lost.Incarnation);
        if (found != candidate) (candidate, since) = (found, turn.Monotonic);
        if (lost is null || turn.Monotonic < since + SettlesAfter || !coordinator.IsSelf) return;
        since = turn.Monotonic; // The write may still be under way at the next look.
        writer.Create(RowKind.Object, [.. SettledLosses.CellsOf(lost)], turn);
    }

    Member? FindOnlyLoss()
    {
        var missing = members.Missing();
        if (missing.Count == 0 || !hasSynced || !members.Authority.IsConnected) return null;
        foreach (var member in members.Live)
            if (member.State == MemberState.Suspect || !Gates.ReadsQueueViews(member.Release)) return null;
        return missing.Where(member => !member.IsWitness && !SettledLosses.IsSettled(member, objects)).ToArray() is [var only]
            ? only
            : null;
    }
}
