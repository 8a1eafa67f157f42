using Gossip.Core.Links;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Fallback;

/// <summary>How one datagram is sent.</summary>
/// <param name="Echo">If set, an echo request with this token also goes by UDP.</param>
readonly record struct Carrier(bool ByUdp, bool ByTcp, uint? Echo = null);

/// <summary>
/// Decides for each peer whether its datagrams go by UDP or TCP. A probe that is overdue is repeated over TCP. If datagrams then arrive
/// only by TCP, all go that way, until a UDP echo comes back. So where UDP works, nothing more is sent.
/// </summary>
/// <remarks>It does no IO, and is thread-safe. Times are monotonic milliseconds.</remarks>
sealed class Carriers
{
    /// <summary>A starting node repeats its first request after 200 ms, and that one should arrive.</summary>
    public const int FirstResponseMs = 150;

    /// <summary>Where UDP has worked, a slow response is likelier than a new firewall.</summary>
    public const int ResponseMs = 900;

    /// <summary>UDP that has arrived this recently counts as working.</summary>
    public const int FreshMs = 2000;

    public const int EchoIntervalMs = 5000;

    /// <summary>As many as the router has routes.</summary>
    const int MaxPeers = 8192;

    const long Never = long.MinValue / 2;

    sealed class Peer(uint token)
    {
        public uint Token => token;
        public bool UsesTcp { get; set; }
        public long UdpAt { get; set; } = Never;
        public long TcpAt { get; set; } = Never;
        public long EchoAt { get; set; } = Never;

        /// <summary>When the response to the oldest open probe is overdue.</summary>
        public long? DueAt { get; set; }

        /// <summary>Its UDP port was reported closed, and nothing has arrived since.</summary>
        public bool IsUdpRefused { get; set; }
    }

    readonly Lock gate = new();
    readonly Dictionary<NodeAddress, Peer> peers = [];
    long anyUdpAt = Never;
    uint lastToken;

    /// <summary>The last sign was that this node has no UDP at all, so a new peer gets TCP from its first datagram.</summary>
    bool lacksUdp;

    public Carrier Choose(NodeAddress to, ProbeRole role, long now)
    {
        lock (gate)
        {
            var peer = Get(to);
            var isOverdue = now >= peer.DueAt;
            var isUnheard = peer.UdpAt == Never && peer.TcpAt == Never;
            if (role == ProbeRole.Request) peer.DueAt ??= now + (isUnheard ? FirstResponseMs : ResponseMs);
            if (peer.UsesTcp) return new Carrier(ByUdp: isOverdue, ByTcp: true, NextEcho(peer, now));
            var isCopied = role switch
            {
                ProbeRole.Request => isOverdue || peer.IsUdpRefused,
                ProbeRole.Response => now - peer.TcpAt < ResponseMs,
                _ => false,
            };
            return new Carrier(ByUdp: true, ByTcp: isCopied || (isUnheard && lacksUdp));
        }
    }

    public void OnUdp(NodeAddress from, long now)
    {
        lock (gate) OnUdp(Get(from), now);
    }

    /// <summary>UDP passes both ways. A machine with several addresses may respond from another one, which then counts for it.</summary>
    public void OnEcho(NodeAddress from, uint token, long now)
    {
        lock (gate)
        {
            if (peers.Values.FirstOrDefault(one => one.Token == token) is not { } peer) return;
            peers[from] = peer;
            peer.UsesTcp = false;
            OnUdp(peer, now);
        }
    }

    /// <summary>A datagram has arrived by TCP.</summary>
    public void OnTcp(NodeAddress from, long now)
    {
        lock (gate)
        {
            var peer = Get(from);
            peer.TcpAt = now;
            peer.DueAt = null;
            peer.IsUdpRefused = false;
            peer.UsesTcp |= now - peer.UdpAt >= FreshMs;
            lacksUdp |= now - anyUdpAt >= FreshMs;
        }
    }

    /// <summary>A firewall that rejects UDP looks like a closed port.</summary>
    /// <returns>Whether it suggests that the peer's process has ended. Otherwise only TCP can tell.</returns>
    public bool OnUdpRefused(NodeAddress by)
    {
        lock (gate)
        {
            if (!peers.TryGetValue(by, out var peer)) return true;
            peer.IsUdpRefused = !peer.UsesTcp;
            return !peer.UsesTcp && peer.UdpAt != Never;
        }
    }

    /// <summary>Whether a refused connection counts. Beside UDP that works, it is only a firewall's.</summary>
    public bool NeedsTcp(NodeAddress peer)
    {
        lock (gate) return peers.GetValueOrDefault(peer) is { UsesTcp: true } or { IsUdpRefused: true };
    }

    public bool UsesTcp(NodeAddress peer)
    {
        lock (gate) return peers.GetValueOrDefault(peer) is { UsesTcp: true };
    }

    /// <summary>The peers that get datagrams only by TCP.</summary>
    public NodeAddress[] TcpPeers()
    {
        lock (gate) return [.. peers.Where(one => one.Value.UsesTcp).Select(one => one.Key)];
    }

    void OnUdp(Peer peer, long now)
    {
        anyUdpAt = now;
        lacksUdp = false;
        peer.UdpAt = now;
        peer.DueAt = null;
        peer.IsUdpRefused = false;
    }

    static uint? NextEcho(Peer peer, long now)
    {
        if (now - peer.EchoAt < EchoIntervalMs) return null;
        peer.EchoAt = now;
        return peer.Token;
    }

    Peer Get(NodeAddress address)
    {
        if (peers.TryGetValue(address, out var known)) return known;
        if (peers.Count >= MaxPeers) peers.Clear(); // The live ones are learnt again.
        return peers[address] = new Peer(++lastToken);
    }
}
