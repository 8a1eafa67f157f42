using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Items that other hosts have offered to this home, and that have not arrived. They are lost when those hosts are gone.</summary>
sealed class OfferedItems(QueueHost host, QueueStore store)
{
    /// <summary>A range can be of any length, so both the keys that are read and those that are kept have a limit.</summary>
    public const int MaxKeys = 1_000_000;

    /// <summary>The other home may still pass on what it got.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    static readonly TimeSpan RereadPerKey = TimeSpan.FromMicroseconds(100);

    /// <summary>Nothing repairs a loss, so its report has to end by itself.</summary>
    public static readonly TimeSpan ReportFor = TimeSpan.FromHours(1);

    readonly KeySet awaited = new(), lost = new();

    /// <summary>The keys that each sender has offered. One that is gone may have the same items as one that goes later.</summary>
    readonly Dictionary<QueuePeer, ExpiredKeys> senders = [], gone = [];
    readonly SortedSet<string> lostWith = new(StringComparer.Ordinal);
    Instant progressAt, lostAt, rereadAt;

    public bool IsEmpty => awaited.Count + lost.Count == 0;

    public int Lost => lost.Count;

    /// <summary>The names of the hosts that had the lost items.</summary>
    public IEnumerable<string> LostWith => lostWith;

    public bool Awaits(Dot key) => awaited.Contains(key);

    public bool IsLost(Dot key) => lost.Contains(key);

    public void OnOffer(NodeId sender, KeyRange[] keys, Turn turn)
    {
        if (host.Members.Find(sender) is not { } member) return;
        var peer = new QueuePeer(sender, member.Incarnation.Boot);
        if (!senders.TryGetValue(peer, out var offered)) senders[peer] = offered = new ExpiredKeys();
        var isRepeated = !offered.Add(keys);
        progressAt = turn.Monotonic;

        // Offers are repeated every second or so, and reading 100,000 keys each time would slow down their arrival.
        if (isRepeated && awaited.Count > 0 && turn.Monotonic < rereadAt) return;
        rereadAt = turn.Monotonic + (RereadPerKey * awaited.Count);
        var unread = MaxKeys;
        foreach (var range in keys)
            for (var key = range.First; key.Seq <= range.Last && unread-- > 0; key = key with { Seq = key.Seq + 1 })
                if (awaited.Count < MaxKeys && !store.Knows(key))
                {
                    lost.Remove(key);
                    awaited.Add(key);
                }
    }

    public void OnPush(in QueuePush push, Turn turn)
    {
        if (IsEmpty) return;
        foreach (var item in push.Items)
            if (awaited.Remove(item.Key) || lost.Remove(item.Key)) progressAt = turn.Monotonic;
        if (push.Expired.Length == 0) return;
        awaited.RemoveWhere(store.Knows);
        lost.RemoveWhere(store.Knows);
    }

    public void Flush(bool isHome, Turn turn)
    {
        if (IsEmpty)
        {
            senders.Clear();
            gone.Clear();
            lostWith.Clear();
            return;
        }
        host.FlushAt(turn.Monotonic + QueueHost.Heartbeat, turn);
        // Only homes are sent items. A sender that is live offers its items to the new ones.
        if (!isHome && senders.Keys.Any(IsRunning)) awaited.Clear();
        if (turn.Monotonic >= lostAt + ReportFor || (!isHome && lostWith.Any(IsLive))) lost.Clear();
        if (awaited.Count == 0 || turn.Monotonic < progressAt + Grace || senders.Keys.All(IsRunning)) return;
        CountLost(turn);
    }

    /// <summary>Items that a running sender has offered may still arrive, however slow it is.</summary>
    void CountLost(Turn turn)
    {
        foreach (var (peer, offered) in senders.Where(sender => !IsRunning(sender.Key)).ToList())
        {
            senders.Remove(peer);
            gone[peer] = offered;
        }
        awaited.RemoveWhere(store.Knows);
        var orphaned = awaited.Where(key => !senders.Values.Any(offered => offered.Contains(key)));
        if (orphaned.Count == 0) return;
        awaited.ExceptWith(orphaned);
        lost.UnionWith(orphaned);
        foreach (var (peer, offered) in gone)
            if (orphaned.Keys.Any(offered.Contains)) lostWith.Add(host.Members.NameOf(peer.Id));
        lostAt = turn.Monotonic;
    }

    bool IsRunning(QueuePeer peer) => host.Members.Find(peer.Id) is { IsLive: true } member && member.Incarnation.Boot == peer.Boot;

    bool IsLive(string name) => host.Members.Find(NodeId.Of(name)) is { IsLive: true };
}
