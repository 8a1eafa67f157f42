using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// A StatefulSet's pod that names its node, and that this node rejects, is deleted and created again as in Kubernetes. Each time that
/// takes twice as long, so a lasting conflict causes few writes. The pod starts as soon as it fits, whichever instance it is.
/// </summary>
sealed class RejectedPodDuty(IMemberList members, ITables tables, IRowWriter writer) : IDuty
{
    static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(10);

    readonly Dictionary<Uid, (Instant At, TimeSpan Delay)> due = []; // looked up only

    public bool IsFor(ObjectKind kind) => kind is StatefulSetKind;

    public void Forget(Uid uid) => due.Remove(uid);

    public Instant? Look(CatalogObject held, Turn turn)
    {
        if (held.Spec?.Template is not { NodeName.Length: > 0 } || held.Slots.All(slot => !IsUnplaced(slot)))
        {
            due.Remove(held.Uid);
            return null;
        }
        if (!due.TryGetValue(held.Uid, out var next)) due[held.Uid] = next = (turn.Monotonic + FirstDelay, FirstDelay);
        if (turn.Monotonic < next.At) return next.At;
        foreach (var slot in held.Slots.Where(slot => IsUnplaced(slot) && IsRejected(slot)).ToArray())
            RunEnds.Raise(slot, slot.NextEpoch.Next, RunEnd.Deleted, tables, writer, turn, (_, _) => { });
        return (due[held.Uid] = (turn.Monotonic + (2 * next.Delay), 2 * next.Delay)).At;
    }

    static bool IsUnplaced(Slot slot) => slot is { IsDesired: true, Admissions.IsEmpty: true, Ownership: null };

    /// <summary>A node that is out of reach may be running it.</summary>
    bool IsRejected(Slot slot) => members.Authority.MayDecide && members.Find(NodeId.Of(slot.Template.NodeName)) is { IsLive: true }
        && slot.LastRound is { } round && round.Winner == NodeId.None && round.Run.Epoch >= slot.NextEpoch;
}
