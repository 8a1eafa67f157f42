using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Links;

/// <summary>
/// Probes the links that are in use or in doubt, and finds relays. A path is down when the peer keeps responding in other ways but not
/// on it. A peer that does not respond at all is left to the failure detector. (protocols/links.md)
/// </summary>
/// <remarks>Messages: <see cref="LinkProbe"/>. Timers: LinkRound, LinkIdleCheck.</remarks>
sealed class LinkMonitor(NodeConfig config, IMemberList members, LinkTable links, LinkRouter router, RandomStream random)
    : INodePart, ISendObserver
{
    /// <summary>A path that has passed is not probed again for this long.</summary>
    public static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(3);

    const int MissesUntilDown = 3;

    /// <summary>Bound a node's traffic in a cluster of any size.</summary>
    const int MaxNewPerRound = 2, MaxRepeatedPerRound = 16;

    /// <summary>Fills an Ethernet packet.</summary>
    const int StreamPadding = 1500;

    /// <summary>256 kbit/s. A stream that is this slow is busy, not broken.</summary>
    const double MinBytesPerSecond = 32_000;

    /// <summary>The first covers a handshake with a lost packet.</summary>
    static readonly TimeSpan StreamTimeout = TimeSpan.FromSeconds(4), MaxStreamTimeout = TimeSpan.FromSeconds(30);

    /// <summary>With its two connections, a check costs about 5 kB.</summary>
    static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(60);

    readonly LinkHealth health = new(members, links);
    bool isRoundDue;
    ulong idleChecks;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.LinkProbe];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.LinkRound, NodeTimerKind.LinkIdleCheck];

    TimeSpan Round => config.Timings.ProbeInterval / 2;

    public void Start(Turn turn) => WakeForIdleCheck(turn);

    public void CheckHealth(List<HealthProblem> problems, Now now) => health.Report(problems);

    public void OnSent(Turn turn)
    {
        if (isRoundDue || (links.Watched.Count == 0 && !links.IsImpaired)) return;
        isRoundDue = true;
        turn.Wake(new NodeTimer(NodeTimerKind.LinkRound), Round);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Kind == NodeTimerKind.LinkRound) OnRound(turn);
        else if (timer.Epoch == idleChecks)
        {
            CheckAnyPeer(LinkPaths.Streams, turn.Monotonic);
            WakeForIdleCheck(turn);
        }
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var probe = Codec.Read<LinkProbe>(message.Body);
        var link = links.To(members.Find(message.Sender));
        if (probe.IsResponse)
        {
            if (link is not null && probe.SentAt <= turn.Monotonic) OnResponse(link, probe, turn);
            return;
        }
        router.SendProbe(message.Sender, message.From, probe with { IsResponse = true }, turn);
        if (probe.Path == LinkPaths.Streams && (probe.Down & LinkPaths.Streams) == 0)
        {
            router.OnStreamInUse(message.Sender, probe.SentAt);
            if (probe.Padding > 0) WakeForIdleCheck(turn); // One check serves both ends.
        }
        var doubted = probe.Relay == NodeId.None ? probe.Down : probe.Down | LinkPaths.Datagrams;
        if (link is not null && doubted != LinkPaths.None) CheckFullSize(link, doubted);
    }

    void OnResponse(PeerLink link, LinkProbe probe, Turn turn)
    {
        var now = turn.Monotonic;
        link.HeardAt = now;
        if (probe.Relay != NodeId.None)
        {
            if (!HasRelay(link)) link.Relay = probe.Relay;
            if (link.Relay != probe.Relay) return;
            link.RelayAge = 0;
            if (link.Datagrams.IsDown) links.Measure(link, probe.SentAt, now);
            return;
        }
        if (probe.Path == LinkPaths.Datagrams) links.Measure(link, probe.SentAt, now);
        var path = Array.Find(link.Paths, one => one.Kind == probe.Path)!;
        if (!(probe.SentAt >= path.PendingSince)) return;
        var wasDown = path.IsDown;
        path.Pass(now);
        if (probe.Padding > 0) health.OnPassed(link, path, now);
        if (path == link.Streams)
        {
            link.NeedsPadding &= probe.Padding == 0;
            link.StreamBacklog = path.NeedsProbe ? link.StreamBacklog / 2 : 0; // Some frames came after the probe.
        }
        if (!wasDown) return;
        links.Publish(link);

        // Ahead of any frame, this tells the peer that the tunnel has ended.
        if (path == link.Streams) Probe(link, path, turn);

        // Streams have failed along with the whole link, which says nothing about either node.
        if (path == link.Datagrams) link.Streams.Misses = link.LargeDatagrams.Misses = 0;
    }

    void OnRound(Turn turn)
    {
        isRoundDue = false;
        var started = 0;
        var repeated = 0;
        List<PeerLink> served = [];
        for (var left = links.Watched.Count; left > 0; left--)
        {
            var link = links.Watched.Dequeue();
            link.IsWatched = links.Find(link.Address) == link && CanProbe(members.Find(link.Node)) && !link.Paths.All(path => path.IsIdle);
            if (!link.IsWatched) continue;
            var isPending = link.Paths.Any(path => path.PendingSince is not null);
            var isDue = isPending
                ? turn.Monotonic - link.ProbedAt >= RepeatAfter(link) && repeated++ < MaxRepeatedPerRound
                : link.Paths.Any(path => IsWanted(path, turn.Monotonic)) && started++ < MaxNewPerRound;
            if (isDue) served.Add(link);
            else links.Watched.Enqueue(link);
        }
        foreach (var link in served)
        {
            links.Watched.Enqueue(link);
            Judge(link, turn.Monotonic);
            ProbeAll(link, turn);
        }
        if (health.Update(turn.Monotonic) is var doubted and not LinkPaths.None) CheckAnyPeer(doubted, turn.Monotonic);
    }

    /// <summary>A link that has been down for a while is probed rarely, unless its relay has stopped responding.</summary>
    TimeSpan RepeatAfter(PeerLink link)
    {
        var isSettled = link.Paths.All(path => path.PendingSince is null || LinkHealth.IsLasting(path));
        var needsRelay = link.Datagrams.IsDown && link.Streams.IsDown && (link.RelayAge > 0 || !HasRelay(link));
        var rounds = !isSettled || needsRelay ? 1 : link.Datagrams.IsDown ? 4 : Math.Clamp(members.Live.Length / 4, 8, 60);
        return members.Timeout(link.Node, Round * (rounds - 0.5)) + members.LagWith(link.Node); // Timers are not exact.
    }

    void Judge(PeerLink link, Instant now)
    {
        if (!(link.HeardAt >= link.ProbedAt)) return;
        foreach (var path in link.Paths)
        {
            if (path.PendingSince is not { } since) continue;
            path.Misses++;
            var mayBeBusy = path == link.Streams && !link.Datagrams.IsDown && now - since < StreamTimeoutOf(link);
            path.IsDown |= path.Misses >= MissesUntilDown && !mayBeBusy;
            link.NeedsPadding |= path == link.Streams && path.Misses > 1; // A new connection may pass small packets only.
        }
        links.Publish(link);
    }

    TimeSpan StreamTimeoutOf(PeerLink link) => TimeSpan.FromSeconds(Math.Min(
        (StreamTimeout + (6 * (members.RoundTrip(link.Node) + members.LagWith(link.Node)))).TotalSeconds
            + (link.StreamBacklog / MinBytesPerSecond),
        MaxStreamTimeout.TotalSeconds));

    void ProbeAll(PeerLink link, Turn turn)
    {
        // After a miss, the other routes show whether the peer is there at all.
        var hasMissed = link.Paths.Any(path => path.PendingSince is not null);
        var lacksDatagrams = link.Datagrams.PendingSince is not null;
        link.ProbedAt = turn.Monotonic;
        foreach (var path in link.Paths)
        {
            var isControl = path == link.Datagrams ? hasMissed : path == link.Streams && lacksDatagrams;
            if (isControl || path.PendingSince is not null || IsWanted(path, turn.Monotonic)) Probe(link, path, turn);
        }
        if (lacksDatagrams) ProbeRelays(link, turn);
    }

    void Probe(PeerLink link, LinkPath path, Turn turn)
    {
        // A stream probe needs no padding behind real frames, or as a sign of life. One that ends a failure must prove the most.
        var padding = path == link.Datagrams ? 0
            : path == link.LargeDatagrams ? LinkProbe.DatagramPadding
            : path.IsDown ? LinkProbe.MaxPadding
            : link.NeedsPadding ? StreamPadding : 0;
        path.NeedsProbe = false;
        path.PendingSince ??= turn.Monotonic;
        router.SendProbe(link.Node, link.Address, new LinkProbe(path.Kind, turn.Monotonic, padding) { Down = link.Down }, turn);
    }

    void ProbeRelays(PeerLink link, Turn turn)
    {
        if (!HasRelay(link) || link.RelayAge >= MissesUntilDown) link.Relay = NodeId.None;
        link.RelayAge++;
        List<NodeId> relays = link.Relay != NodeId.None
            ? [link.Relay]
            : Draw(3, peer => peer.Id != link.Node && CanRelay(peer)).ConvertAll(peer => peer.Id);
        foreach (var relay in relays)
            router.SendProbe(link.Node, link.Address, new LinkProbe(LinkPaths.Datagrams, turn.Monotonic, Relay: relay), turn);
    }

    /// <summary>Tests full-size packets with a random peer.</summary>
    void CheckAnyPeer(LinkPaths paths, Instant now)
    {
        foreach (var peer in Draw(1, peer => CanRelay(peer) && (peer.DownPaths & paths) != paths && !health.HasPassed(peer.Id, paths, now)))
            CheckFullSize(links.To(peer)!, paths);
    }

    void CheckFullSize(PeerLink link, LinkPaths paths)
    {
        link.NeedsPadding |= (paths & LinkPaths.Streams) != 0;
        links.Check(link, paths);
    }

    List<Member> Draw(int count, Predicate<Member> test)
    {
        List<Member> drawn = [];
        var live = members.Live;
        var first = random.Below(Math.Max(1, live.Length));
        for (var i = 0; i < live.Length && drawn.Count < count; i++)
            if (live[(first + i) % live.Length] is var peer && test(peer)) drawn.Add(peer);
        return drawn;
    }

    void WakeForIdleCheck(Turn turn)
    {
        turn.Effects.Cancel(new NodeTimer(NodeTimerKind.LinkIdleCheck, Epoch: idleChecks));
        turn.Wake(new NodeTimer(NodeTimerKind.LinkIdleCheck, Epoch: ++idleChecks), IdleCheckInterval * (0.9 + (0.2 * random.Unit())));
    }

    static bool IsWanted(LinkPath path, Instant now) => path.NeedsProbe && !(now - path.PassedAt < FreshFor);

    bool HasRelay(PeerLink link) => CanRelay(members.Find(link.Relay));

    bool CanRelay(Member? peer) => CanProbe(peer) && peer!.State == MemberState.Alive && (peer.DownPaths & LinkPaths.Datagrams) == 0;

    bool CanProbe(Member? peer) => peer is { IsLive: true } && peer.Id != members.Self;
}
