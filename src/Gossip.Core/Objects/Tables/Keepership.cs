using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>
/// Who decides alone about something that all nodes know: the live successor of its point on the ring, as for an auction. A node that
/// takes it over waits until what the keeper before it wrote has come round, so two of them never decide from the same state.
/// </summary>
sealed class Keepership(NodeConfig config, IMemberList members) : INodePart
{
    Instant begunAt;
    bool hasSynced;

    /// <summary>By then what a node wrote before it went, or before this one took over, has come round.</summary>
    public TimeSpan Patience => config.Timings.Comeback;

    public static ulong PointOf(Uid row) => StableHash.Mix(row.Birth.Writer.Value, row.Birth.Seq);

    public void Start(Turn turn) => begunAt = turn.Monotonic;

    /// <summary>The tables may be believed.</summary>
    public void OnSynced(Turn turn) => hasSynced = true;

    /// <summary>This node where nobody is known.</summary>
    public NodeId KeeperOf(Uid row) =>
        members.Live is { Length: > 0 } live ? live[members.Successor(PointOf(row))].Id : members.Self;

    /// <summary>It is this node's to keep, and has been for long enough that what its last keeper decided is in the tables.</summary>
    public bool Keeps(Uid row, Instant now) => KeeperOf(row) == members.Self && HasSettled(row, now);

    /// <summary>This node's start, and the loss of any node before it on the ring, are long enough ago.</summary>
    public bool HasSettled(Uid row, Instant now)
    {
        var live = members.Live;
        if (live.Length == 0) return false;
        if (now < begunAt + Patience || !hasSynced && live.Length > 1) return false;
        var point = PointOf(row);
        var own = Chunk.Distance(point, members.Self);
        foreach (var member in members.All)
            if (!member.IsLive && Chunk.Distance(point, member.Id) < own && now < member.Since + Patience) return false;
        return true;
    }

    /// <summary>
    /// A node that does not answer, or has only just come (back): its rows may be of before it went, so nothing is built on them.
    /// </summary>
    public bool IsDoubtful(Member member, Instant now) =>
        member.IsLive && member.Id != members.Self && (member.State == MemberState.Suspect || now < member.LiveSince + Patience);
}
