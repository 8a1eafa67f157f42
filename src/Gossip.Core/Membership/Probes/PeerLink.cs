using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>The kinds of traffic that a network can drop independently of each other. Numbers are the wire.</summary>
[Flags]
enum LinkPaths : byte
{
    None = 0,
    Datagrams = 1,
    LargeDatagrams = 2,

    /// <summary>Including their full-size packets.</summary>
    Streams = 4,
}

/// <summary>Whether one kind of traffic passes directly to a peer and back.</summary>
sealed class LinkPath(LinkPaths kind)
{
    public LinkPaths Kind => kind;

    /// <summary>A probe is due, unless one is under way.</summary>
    public bool NeedsProbe { get; set; }

    /// <summary>When the oldest probe without a response was sent.</summary>
    public Instant? PendingSince { get; set; }

    public Instant? PassedAt { get; private set; }

    /// <summary>Rounds in which the peer responded in another way, but not in this one.</summary>
    public int Misses { get; set; }

    public bool IsDown { get; set; }

    public bool IsIdle => !NeedsProbe && PendingSince is null;

    public void Pass(Instant now)
    {
        PassedAt = now;
        PendingSince = null;
        Misses = 0;
        IsDown = false;
    }
}

/// <summary>What this node has measured of the network between itself and one peer.</summary>
sealed class PeerLink(NodeId node, NodeAddress address)
{
    public NodeId Node => node;
    public NodeAddress Address => address;
    public LinkPath[] Paths { get; } = [new(LinkPaths.Datagrams), new(LinkPaths.LargeDatagrams), new(LinkPaths.Streams)];
    public LinkPath Datagrams => Paths[0];
    public LinkPath LargeDatagrams => Paths[1];
    public LinkPath Streams => Paths[2];

    public LinkPaths Down => Paths.Aggregate(LinkPaths.None, (down, path) => path.IsDown ? down | path.Kind : down);

    /// <summary>Of the route in use, so through the relay if there is one.</summary>
    public RoundTripFilter RoundTrip { get; } = new();

    /// <summary>A third node through which the peer has responded to a recent probe.</summary>
    public NodeId Relay { get; set; }

    /// <summary>Rounds since then.</summary>
    public int RelayAge { get; set; }

    /// <summary>When the last round of probes was sent.</summary>
    public Instant ProbedAt { get; set; }

    /// <summary>When the peer last responded to a probe, by any route.</summary>
    public Instant? HeardAt { get; set; }

    /// <summary>Datagrams that features have sent since then.</summary>
    public int UnconfirmedDatagrams { get; set; }

    /// <summary>Bytes of the frames in both directions that a stream probe may be queued behind.</summary>
    public long StreamBacklog { get; set; }

    /// <summary>The next stream probe must fill a packet.</summary>
    public bool NeedsPadding { get; set; }

    /// <summary>It is in <see cref="LinkTable.Watched"/>.</summary>
    public bool IsWatched { get; set; }
}

/// <summary>The median of the last three samples. One late response changes nothing, and a slower route shows after two.</summary>
sealed class RoundTripFilter
{
    /// <summary>Three times that of a satellite link. A longer sample measures a pause.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(2);

    long? last;
    long beforeLast;

    public TimeSpan? Value { get; private set; }

    public void Add(TimeSpan sample)
    {
        if (sample > Max || sample < TimeSpan.Zero) return;
        Value = last is { } ticks ? new(Math.Clamp(sample.Ticks, Math.Min(ticks, beforeLast), Math.Max(ticks, beforeLast))) : sample;
        beforeLast = last ?? 0;
        last = sample.Ticks;
    }
}
