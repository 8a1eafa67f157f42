using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>
/// Bounds the ranges that this node's starts leave in every causal context. Covering the gaps between them would delete the rows of a
/// start that a restored disk does not know, so that waits until the peers have no row that is missing here. A node without peers
/// forgets ranges instead, which is safe for those that nobody else has seen.
/// </summary>
sealed class WriterRanges(Replica replica, IMemberList members)
{
    /// <summary>The latest ranges are always kept apart. Each takes 18 bytes.</summary>
    public const int Kept = 32;

    /// <summary>Beyond this many ranges, members that do not respond are no longer waited for.</summary>
    public const int Max = 256;

    /// <summary>The record holds a dot. No peer has seen a later one of that writer.</summary>
    const string UnsharedKey = "unshared";

    readonly HashSet<NodeId> equalPeers = []; // never enumerated
    bool isUnshared;

    Writer Writer => replica.Writer;

    IReadOnlyList<CausalContext.Run> Ranges => replica.Table.Context.IslandsOf(Writer.Id);

    public void Start(Turn turn)
    {
        isUnshared = replica.Own.Held.TryGetValue(UnsharedKey, out var stored);
        if (Ranges.Count <= Kept) return;
        if (stored.Length == WireBytes.UidBytes && WireBytes.ReadUid(stored.Span).Birth is var since && since.Writer == Writer.Id)
        {
            ForgetUnused(since.Seq);
            return;
        }
        var record = new byte[WireBytes.UidBytes];
        WireBytes.WriteUid(record, new Uid(Writer.Id.Value, Writer.RangeStart));
        replica.Own.Keep(UnsharedKey, record, turn);
        isUnshared = true;
    }

    public void OnSettled(Turn turn)
    {
        if (!isUnshared || members.Live.Length <= 1) return;
        isUnshared = false;
        replica.Own.Keep(UnsharedKey, default, turn);
    }

    /// <summary>A peer has the same rows as this node.</summary>
    public void OnEqual(NodeId peer, Turn turn)
    {
        if (Ranges.Count <= Kept) return;
        equalPeers.Add(peer);
        var kept = AreAllEqual() ? Kept : Max;
        if (Ranges.Count > kept) replica.Join(CausalContext.UpTo(new Dot(Writer.Id, Ranges[^(kept + 1)].Last)), turn);
    }

    bool AreAllEqual()
    {
        foreach (var member in members.All)
            if (member.Id != members.Self && member.State != MemberState.Left && !equalPeers.Contains(member.Id)) return false;
        return members.Missed == 0;
    }

    void ForgetUnused(ulong after)
    {
        var used = new SortedSet<ulong>();
        foreach (var row in replica.Table.All())
            for (var cells = row.GetEnumerator(); cells.MoveNext();)
                if (cells.Dot.Writer == Writer.Id) used.Add(cells.Dot.Seq);
        var before = Ranges[^Kept].First;
        replica.Table.Context.Forget(
            Writer.Id, range => range.First > after && range.Last < before && used.GetViewBetween(range.First, range.Last).Count == 0);
    }
}
