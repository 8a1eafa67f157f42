using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Requests;

/// <summary>
/// Keeps a minority from undoing what the majority acknowledged. Each write learns its side while it takes its locks. Off the leading
/// side, an edit or a create is made so that it loses, and what cannot lose is rejected: a deletion, and a write with a precondition.
/// </summary>
/// <remarks>protocols/writes-through-several-nodes.md has the reasoning.</remarks>
sealed class WriteGuard(IMemberList members, Catalog objects, WriteOrder order, WriteQuorum quorum, ObjectSync sync)
{
    const string Yields = "this node reaches no majority, so a change of the same field on the majority's side will win";

    /// <summary>A write that waits for its locks and for the count of its side.</summary>
    sealed record Attempt(ObjectName Name, bool HasPrecondition, Action<WriteLocks, Turn> Then)
    {
        public WriteLocks? Locks { get; set; }
        public Authority? Side { get; set; }
        public int Counts { get; set; }
    }

    public static bool HasPrecondition(Request request) =>
        request is CreateObject { HasPrecondition: true } or ReplaceObject { HasPrecondition: true }
            or DeleteObject { HasPrecondition: true };

    /// <param name="then">Gets the locks to pass to <see cref="Respond"/>. On a node without peers it runs at once.</param>
    public void Lock(ObjectName name, bool hasPrecondition, Turn turn, Action<WriteLocks, Turn> then) => order.WhenReady(turn, now =>
    {
        // Counting while the locks are taken adds no round trip. The homes count as present, unless one of them is late.
        var attempt = new Attempt(name, hasPrecondition, then);
        Count(attempt, order.HomesOf(name), now);
        order.Lock(name, now, (locks, later) =>
        {
            attempt.Locks = locks;
            Continue(attempt, later);
        }, onLate: later => Count(attempt, [], later));
    });

    /// <summary>Rejects an object that is to become compressed while a member, even one that is down, could not read it.</summary>
    /// <param name="held">Null for a new object.</param>
    public Refused? CheckSize(ObjectName name, ImmutableArray<ObjectField> fields, CatalogObject? held)
    {
        if (!PackedData.IsCompressed(ObjectKinds.Of(name), fields)) return null;
        if (held is not null && PackedData.Unpack(ObjectKinds.Of(name), held.Row).Any()) return null;
        foreach (var member in members.All)
            if (member.State != MemberState.Left && !Gates.ReadsCompressedObjects(member.Release))
                return new Refused(
                    RefusedBecause.TooLarge, $"{name} is over 1 MiB, which node {member.Name} cannot read: upgrade or delete that node");
        return null;
    }

    /// <summary>Why the write must not be made; null if it may.</summary>
    public Refused? Check(ObjectName name, Request request, WriteLocks locks)
    {
        if (request is DeleteObject { IsRetirement: true } && !order.MayRetire)
            return Unavailable("a node that is out of reach may still use it: retry when the node is back");
        if (locks.Side.Leads)
        {
            var isUnchecked = locks.HasPrecondition && !locks.AreExclusive;
            return isUnchecked ? Unavailable($"the precondition cannot be checked while another node is writing {name}: retry") : null;
        }

        var authority = members.Authority;
        // Once the cut is noticed, OwnershipWrites rejects this.
        if (request is SetPodOwners && authority.IsConnected) return WithoutMajority($"the owners of {name} cannot be changed", locks.Side);
        var rows = objects.Every(name).ToList();
        if (rows.Count > 0 && rows.TrueForAll(row => authority.IsUnshared(row.CreatedAt))) return null;
        var isSurviving = authority.State == AuthorityState.Surviving;
        var mayDelete = isSurviving && authority.MayDecide;
        if (request is DeleteObject { NeedsNoMajority: false } && !mayDelete && rows.Exists(row => !row.IsDeleting))
            return WithoutMajority($"{name} cannot be deleted, because the other nodes may have changed it", locks.Side);
        return locks.HasPrecondition && !isSurviving
            ? WithoutMajority($"the precondition cannot be checked, because the other nodes may have changed {name}", locks.Side)
            : null;
    }

    /// <summary>In an even split of a cluster without voters, which has no roster, no side leads. The later object then counts.</summary>
    public bool CreatesProvisionally(WriteLocks locks) =>
        order.IsUnjoined || locks.Side.IsOutnumbered || (!locks.Side.Leads && members.Roster is { Exists: true });

    /// <summary>
    /// Releases the locks, and responds. A write with a precondition succeeds only once a leading set of nodes has it. Otherwise a cut at
    /// this moment would hide it, and the other side would accept a second write from the same version.
    /// </summary>
    public void Respond(RequestId id, ObjectName name, Reply reply, WriteLocks locks, Turn turn)
    {
        var warning = order.WarningOf(locks, turn.Monotonic);
        if (locks.Rank.Yields && !order.IsUnjoined) warning = warning.Length > 0 ? $"{Yields}: {warning}" : Yields;
        reply = reply switch
        {
            ObjectStored stored => stored with { Warning = warning },
            Deleted deleted => deleted with { Warning = warning },
            _ => reply,
        };

        var needsConfirmation = locks is { HasPrecondition: true, Side.Leads: true } && reply is not Refused
            && !sync.StatesOf(name).SequenceEqual(locks.Before);
        if (!needsConfirmation) turn.Reply(id, reply);
        else if (locks.HaveExpired(turn.Monotonic)) turn.Reply(id, Unconfirmed(name, "the write outlasted its lock"));
        else
            quorum.Ask(name, [], sync.DeltaFor(name, locks.Before), turn, (side, later) =>
                later.Reply(id, side.Leads ? reply : Unconfirmed(name, "no majority confirmed the write")));
        order.Unlock(locks, turn);
    }

    /// <summary>Replaces any earlier count of this attempt.</summary>
    void Count(Attempt attempt, List<Member> present, Turn turn)
    {
        var number = ++attempt.Counts;
        attempt.Side = null;
        quorum.Ask(attempt.Name, present, ObjectDelta.Empty with { States = sync.StatesOf(attempt.Name) }, turn, (side, later) =>
        {
            if (number != attempt.Counts) return;
            attempt.Side = side;
            Continue(attempt, later);
        });
    }

    void Continue(Attempt attempt, Turn turn)
    {
        if (attempt is not { Locks: { } taken, Side: { } side }) return;
        var locks = taken with { Side = side, HasPrecondition = attempt.HasPrecondition };
        void Begin(Turn later) => attempt.Then(Ranked(attempt.Name, locks, later.Now), later);
        if (side.Leads && locks.HasPrecondition) order.LockSubstitutes(attempt.Name, locks, turn, Begin);
        else Begin(turn);
    }

    WriteLocks Ranked(ObjectName name, WriteLocks locks, Now now)
    {
        var missed = locks.Calls.Count(call => !call.HasSucceeded && members.Find(call.Home.Id) is { State: MemberState.Alive });
        return locks with
        {
            Rank = locks.Side.Leads ? WriteRank.Leading(members, missed, now) : WriteRank.Yielding,
            Before = locks.HasPrecondition ? sync.StatesOf(name) : [],
        };
    }

    Refused WithoutMajority(string problem, Authority side) =>
        Unavailable(FormattableString.Invariant($"{problem}. This node reaches {side.Live} of {side.Known} nodes: ")
            + $"use a node on the majority's side, or {members.Remedy()}");

    static Refused Unconfirmed(ObjectName name, string cause) =>
        Unavailable($"{cause}, so another write may replace it. Read {name} again before you retry");

    static Refused Unavailable(string message) => new(RefusedBecause.Unavailable, message);
}
