using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>
/// Counts this node's moves, and writes each one's <see cref="LastMove"/>. An award can be lost, and so can its response. So a move with
/// a second run counts when that run shows in the tables, and only then.
/// </summary>
sealed class MoveLog(SlotTable slots, Replicator rows, MovePacer pacer) : INodePart, ISlotObserver
{
    sealed record Awarded(Move Move, Epoch Next, ImmutableArray<ushort> ClosedPorts);

    readonly Dictionary<PodId, Awarded> awarded = []; // looked up only

    /// <summary>The moves that this life of the node has begun, by cause.</summary>
    public Dictionary<MoveCause, int> Made { get; } = [];

    public void Expect(Move move, Epoch next, ImmutableArray<ushort> closedPorts) =>
        awarded[move.Pod.Run.Pod] = new Awarded(move, next, closedPorts);

    public void OnSlot(PodId pod, Turn turn)
    {
        if (awarded.Count > 0 && awarded.ContainsKey(pod)) OnAwardedSlot(pod, turn);
    }

    void OnAwardedSlot(PodId pod, Turn turn)
    {
        var award = awarded[pod];
        var runs = slots.Find(pod)?.Admissions ?? [];
        var hasBegun = runs.Any(run => run.IsMove && run.Run.Epoch == award.Next);
        if (hasBegun) Record(award.Move, award.Next, award.ClosedPorts, turn);
        if (hasBegun || runs.All(run => run.Uid != award.Move.Pod.Placement.Uid)) awarded.Remove(pod);
    }

    public void Record(Move move, Epoch next, ImmutableArray<ushort> closedPorts, Turn turn)
    {
        Check.That(next > move.Pod.Run.Epoch);
        Made[move.Cause] = Made.GetValueOrDefault(move.Cause) + 1;
        if (move.Cause != MoveCause.Drain) pacer.OnMoved(move, turn.Monotonic);
        if (slots.Find(move.Pod.Run.Pod) is not { } slot) return;
        var attempts = move.Cause.IsFailure() ? MovePacer.AttemptsOf(move.Pod) + 1 : 0;
        var record = new LastMove(move.Pod.Run.Epoch, next, attempts, move.Holder.Facts.Name, move.Why)
        {
            IsDrain = move.Cause == MoveCause.Drain,
            ClosedPorts = closedPorts,
        };
        rows.Raise(RunEnds.RowOf(slot, rows, rows, turn), Fields.Moved, next.Value, record.ToBytes(), turn);
    }
}
