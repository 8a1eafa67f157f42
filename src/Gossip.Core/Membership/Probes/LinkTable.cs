using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// The one answer to "whom can this node reach, and how fast". Probes fill it. Features read it through <see cref="Member.DownPaths"/>
/// and <see cref="Timeouts"/>. It holds only the peers that this node has talked to.
/// </summary>
sealed class LinkTable(NodeId self, MemberTable members, List<MemberChange> changes)
{
    readonly Dictionary<NodeAddress, PeerLink> links = []; // looked up only
    readonly HashSet<NodeId> responded = []; // looked up, and pruned in any order
    readonly RoundTripFilter typical = new();
    PeerLink? slowest;

    /// <summary>The links with a probe that is due or has no response.</summary>
    public Queue<PeerLink> Watched { get; } = [];

    /// <summary>Streams or large datagrams fail with most peers, so the fault is at this node.</summary>
    public bool IsImpaired { get; set; }

    public TimeSpan SlowestRoundTrip => slowest?.RoundTrip.Value ?? TimeSpan.Zero;

    public PeerLink? Find(NodeAddress address) => links.GetValueOrDefault(address);

    /// <summary>Null unless a live peer has the address.</summary>
    public PeerLink? At(NodeAddress address) => Find(address) ?? To(members.LiveAt(address));

    /// <summary>Null unless it is a live peer.</summary>
    public PeerLink? To(Member? peer)
    {
        if (peer is not { IsLive: true } || peer.Id == self) return null;
        if (Find(peer.Address) is { } known && known.Node == peer.Id) return known;
        return links[peer.Address] = new PeerLink(peer.Id, peer.Address);
    }

    /// <inheritdoc cref="IMemberList.RoundTrip"/>
    public TimeSpan RoundTrip(NodeId node) => node != self && members.Find(node) is { IsLive: true } peer
        ? Find(peer.Address)?.RoundTrip.Value ?? typical.Value ?? TimeSpan.Zero
        : TimeSpan.Zero;

    /// <inheritdoc cref="IMemberList.HasResponded"/>
    public bool HasResponded(NodeId node) => responded.Contains(node);

    /// <summary>The peer has responded to a datagram, by the route in use.</summary>
    public void Measure(PeerLink link, Instant sentAt, Instant now)
    {
        if (responded.Add(link.Node) && responded.Count > 2 * members.All.Length) responded.RemoveWhere(node => members.Find(node) is null);
        link.HeardAt = now;
        link.UnconfirmedDatagrams = 0;
        link.RoundTrip.Add(now - sentAt);
        typical.Add(now - sentAt);
        if (link.RoundTrip.Value > SlowestRoundTrip) slowest = link;
    }

    /// <summary>Has the paths probed soon.</summary>
    public void Check(PeerLink link, LinkPaths paths)
    {
        foreach (var path in link.Paths) path.NeedsProbe |= (paths & path.Kind) != 0;
        if (!link.IsWatched) Watched.Enqueue(link);
        link.IsWatched = true;
    }

    /// <summary>Shows the state of a link in the member list, and so in views.</summary>
    public void Publish(PeerLink link)
    {
        if (members.Find(link.Node) is not { } before || before.DownPaths == link.Down) return;
        var after = before with { DownPaths = link.Down };
        members.Set(after);
        changes.Add(new MemberChange(link.Node, before, after));
    }

    /// <summary>Takes a peer's new record. What was measured holds while the peer stays live at the same address.</summary>
    public Member Carry(Member? before, Member after)
    {
        if (before is null || Find(before.Address) is not { } link || link.Node != before.Id) return after;
        if (after.IsLive && after.Address == before.Address) return after with { DownPaths = link.Down };
        links.Remove(before.Address);
        if (slowest == link) slowest = null;
        return after;
    }
}
