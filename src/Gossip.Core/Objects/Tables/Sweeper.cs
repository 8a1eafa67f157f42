using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>
/// Removes the rows that nobody needs, deletes what has lost its namespace or owners, and removes the cluster's own finalizers. All is
/// idempotent, so any node may; the ring's successor of the row does, so that a cluster does not log each removal once for every node.
/// </summary>
sealed class Sweeper(SlotTable slots, IMemberList members, IRowWriter writer) : INodePart
{
    /// <summary>Often enough for a person who waits for a deletion; a burst of removals is looked at a few times, not each time.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    readonly HashSet<Uid> asked = []; // on their way to the log; never enumerated
    readonly List<Uid> found = [];
    readonly List<CatalogObject> abandoned = [];
    readonly Finalizers finalizers = new(slots);
    Instant next;
    bool isSynced;

    /// <summary>A node that began alone has its first sync later.</summary>
    public Func<bool> IsCatchingUp { get; init; } = () => false;

    /// <summary>Before that, an object may look unused only because its users have not arrived.</summary>
    public void OnSynced(Turn turn) => isSynced = true;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < next) return;
        next = turn.Monotonic + Pause;
        found.Clear();
        foreach (var row in slots.Removable(turn.Monotonic))
            if (IsOurs(row) && asked.Add(row)) found.Add(row);
        foreach (var row in found) writer.Remove(row, turn, Done);
        abandoned.Clear();
        foreach (var held in slots.Garbage.Abandoned(turn.Monotonic))
            if (!held.Birth.IsCopy && IsOurs(held.Uid) && asked.Add(held.Uid)) abandoned.Add(held);
        foreach (var held in abandoned)
            ObjectEnd.Begin(
                held, grace: null, writer, turn, Done,
                finalizers.AtDeletion(held, inForeground: slots.Garbage.Owners.IsAwaited(held.Uid), turn.Monotonic),
                slots.Ownership.CellsAtDeletion(held));
        if (isSynced && !IsCatchingUp()) RemoveFinalizers(turn);
    }

    void RemoveFinalizers(Turn turn)
    {
        foreach (var held in slots.Garbage.Finalizing)
            if (IsOurs(held.Uid) && finalizers.Remaining(held, turn.Monotonic) is var remaining
                && remaining.Length < held.Finalizers.Length && asked.Add(held.Uid))
                ObjectEnd.Release(held, remaining, writer, turn, Done);
    }

    void Done(Uid row, Turn turn) => asked.Remove(row);

    bool IsOurs(Uid row)
    {
        var live = members.Live;
        if (live.Length == 0) return true;
        var at = members.Successor(StableHash.Mix(row.Birth.Writer.Value, row.Birth.Seq));
        return live[at].Id == members.Self;
    }
}
