using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Items that other hosts have offered to this home, and that have not arrived. They are lost when those hosts are gone.</summary>
sealed class OfferedItems(QueueHost host, QueueStore store)
{
    /// <summary>The other home may still pass on what it got.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    /// <summary>Nothing repairs a loss, so its report has to end by itself.</summary>
    public static readonly TimeSpan ReportFor = TimeSpan.FromHours(1);

    readonly HashSet<Dot> awaited = [], lost = [];
    readonly HashSet<QueuePeer> senders = [];
    readonly SortedSet<string> lostWith = new(StringComparer.Ordinal);
    Instant progressAt, lostAt;

    public bool IsEmpty => awaited.Count + lost.Count == 0;

    public int Lost => lost.Count;

    /// <summary>The names of the hosts that had the lost items.</summary>
    public IEnumerable<string> LostWith => lostWith;

    public void OnOffer(NodeId sender, KeyRange[] keys, Turn turn)
    {
        if (host.Members.Find(sender) is not { } member) return;
        senders.Add(new QueuePeer(sender, member.Incarnation.Boot));
        progressAt = turn.Monotonic;
        var budget = QueueLimits.MaxBacklog - awaited.Count;
        foreach (var range in keys)
            for (var key = range.First; key.Seq <= range.Last && budget-- > 0; key = key with { Seq = key.Seq + 1 })
                if (!store.Knows(key))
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
            lostWith.Clear();
            return;
        }
        host.FlushAt(turn.Monotonic + QueueHost.Heartbeat, turn);
        // Only homes are sent items. A sender that is live offers its items to the new ones.
        if (!isHome && senders.Any(IsRunning)) awaited.Clear();
        if (turn.Monotonic >= lostAt + ReportFor || (!isHome && lostWith.Any(IsLive))) lost.Clear();
        if (awaited.Count == 0 || turn.Monotonic < progressAt + Grace || senders.All(IsRunning)) return;
        awaited.RemoveWhere(store.Knows);
        lost.UnionWith(awaited);
        lostWith.UnionWith(senders.Where(sender => !IsRunning(sender)).Select(sender => host.Members.NameOf(sender.Id)));
        lostAt = turn.Monotonic;
        awaited.Clear();
        senders.Clear();
    }

    bool IsRunning(QueuePeer peer) => host.Members.Find(peer.Id) is { IsLive: true } member && member.Incarnation.Boot == peer.Boot;

    bool IsLive(string name) => host.Members.Find(NodeId.Of(name)) is { IsLive: true };
}
