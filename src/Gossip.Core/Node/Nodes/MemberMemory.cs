using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Nodes;

/// <summary>Stores the metadata of the other members, so that a dead node is still listed by name after this one restarts.</summary>
sealed class MemberMemory(NodeTimings timings, OwnRecords own, IMemberList members, FormerMembers former) : INodePart, IMemberObserver
{
    const string Prefix = "member/";

    readonly HashSet<NodeId> storedExits = []; // looked up only
    Instant? forgetAt;

    public void Start(Turn turn)
    {
        foreach (var (key, value) in own.Held)
        {
            if (!key.StartsWith(Prefix, StringComparison.Ordinal) || Read(value) is not { } record) continue;
            if (members.Find(record.Id) is not null) continue;
            former.Add(new Member(record.Card, record.Incarnation, MemberState.Dead, turn.Monotonic, Capacity.Unknown)
            {
                Release = record.Release,
            });
            if (record.State == MemberState.Away) former.OnStopped(record.Id);
        }
        forgetAt = turn.Monotonic + timings.DeadRecord;
    }

    public void OnSynced(Turn turn) => former.AreListed = true;

    public void OnMember(in MemberChange change, Turn turn)
    {
        var (before, after) = (change.Before, change.After);
        if (before is null) former.Remove(change.Node);
        storedExits.Remove(change.Node);
        if (change.Node == members.Self || after is not null && (after.State, after.Incarnation) == (before?.State, before?.Incarnation))
            return;
        if (after is null or { State: MemberState.Left }) Forget(change.Node, turn);
        else Store(after, turn);
    }

    public void OnSettled(Turn turn)
    {
        StoreExits(turn);
        if (forgetAt is not { } due || turn.Monotonic < due) return;
        foreach (var member in former.Listed.ToArray())
            if (!members.IsAwaited(member.Id, turn.Monotonic)) Forget(member.Id, turn);
        forgetAt = former.Listed.Any() ? turn.Monotonic + timings.DeadRetry : null;
    }

    /// <summary>The proof of an exit can come after the news of the death.</summary>
    void StoreExits(Turn turn)
    {
        if (members.Exits is not { All.Count: > 0 } exits) return;
        foreach (var node in exits.All.Keys)
            if (storedExits.Add(node) && members.Find(node) is { State: MemberState.Dead } member) Store(member, turn);
    }

    void Store(Member member, Turn turn)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);

        // Only what stays the same until the member stops, so that a suspicion writes nothing.
        var life = new Incarnation(member.Incarnation.Boot, 0);

        // Of nodes that stop together, each could see the others go first.
        var staysUp = members.Find(members.Self) is { IsLive: true, Capacity.IsStopping: false };
        var exitCounts = members.Roster is not { Exists: true } && members.HasExited(member); // See WorkRule.IsOnlySide.
        var hasStoppedFirst = (member.State == MemberState.Away || exitCounts) && staysUp;
        var record = new MemberRecord(member.Card, life, hasStoppedFirst ? MemberState.Away : MemberState.Dead, default, Capacity.Unknown);
        MemberRecord.Write(ref writer, record with { Release = member.Release });
        writer.Flush();
        var key = Prefix + member.Id;
        if (!own.Held.GetValueOrDefault(key).Span.SequenceEqual(buffer.Written)) own.Keep(key, buffer.Written.ToArray(), turn);
    }

    void Forget(NodeId node, Turn turn)
    {
        former.Remove(node);
        if (own.Held.ContainsKey(Prefix + node)) own.Keep(Prefix + node, default, turn);
    }

    static MemberRecord? Read(ReadOnlyMemory<byte> stored)
    {
        try
        {
            return Codec.Read<MemberRecord>(stored);
        }
        catch (Exception foreign) when (Codec.IsMalformed(foreign))
        {
            return null; // written by a later release
        }
    }
}
