using System.Net.Sockets;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Nat;

/// <summary>
/// Opens a TCP connection to a peer, wherever it is: at its address, by a <see cref="CallBacks">call back</see>, or through a member.
/// The router's path says which ways are worth a try, and the way that worked goes first the next time. Thread-safe.
/// </summary>
sealed class PeerDialer(SocketTransport transport, CallBacks calls, OpenConnections open)
{
    /// <summary>Longer than one lost SYN takes, so that a network without NAT or firewall does not fall back to calls.</summary>
    const int PlainHeadStartMs = 1200;

    /// <summary>The other ways take up to three round trips. All must fit into <see cref="FrameWire.Connect"/>.</summary>
    const int HeadStartMs = 450;

    /// <summary>How long to wait for the router to find a peer that was never heard from, and how often to look.</summary>
    const int SearchMs = 800, SearchPollMs = 20;

    /// <summary>After this long, the direct ways get another chance before a relay.</summary>
    const int RelayKeptMs = 60_000;

    /// <summary>After this long, a peer that seemed to be behind a firewall is dialled first again. That costs two slow dials.</summary>
    const int FirewallKeptMs = 600_000;

    /// <summary>As many as the router has routes.</summary>
    const int MaxRemembered = 8192;

    /// <param name="Firewall">Null unless a call back has outrun a plain connection that may have been merely delayed.</param>
    sealed record Success(DialWay Way, uint? Node, long Since, FirewallEvidence? Firewall);

    readonly Dictionary<NodeAddress, Success> successes = [];

    /// <param name="mayRelay">False for a relay's own connections, so that a stream passes one relay at most.</param>
    /// <exception cref="SocketException">It is a refusal only if the peer's own machine refused.</exception>
    public async Task<TcpConnection> ConnectAsync(NodeAddress to, bool mayRelay, CancellationToken cancel)
    {
        var peer = await FindAsync(to, cancel).ConfigureAwait(false);
        var connection = peer.Node is null
            ? await DialUnroutedAsync(peer, cancel).ConfigureAwait(false)
            : await RaceAsync(peer, mayRelay, cancel).ConfigureAwait(false);
        connection.CrossesNat = peer.CrossesNat(transport.Address);
        return connection;
    }

    async Task<PeerPath> FindAsync(NodeAddress to, CancellationToken cancel)
    {
        for (var waited = 0; ; waited += SearchPollMs)
        {
            var peer = transport.Routing.PathTo(to);
            if (peer.Node is not null || peer.IsAtItsAddress || waited >= SearchMs) return peer;
            await Task.Delay(SearchPollMs, cancel).ConfigureAwait(false);
        }
    }

    async Task<TcpConnection> DialUnroutedAsync(PeerPath peer, CancellationToken cancel)
    {
        try
        {
            return await DialPlainAsync(peer.Address, cancel).ConfigureAwait(false);
        }
        catch (SocketException error) when (IsRefusal(error) && !transport.Routing.PathTo(peer.Address).IsAtItsAddress)
        {
            throw Bridge.Unreachable();
        }
    }

    async Task<TcpConnection> RaceAsync(PeerPath peer, bool mayRelay, CancellationToken cancel)
    {
        var ways = WaysTo(peer, mayRelay);
        // Beyond this node's own NAT, a refusal is as likely a firewall's, and a closed UDP port still shows a death.
        var expectsPlain = ways is [{ Kind: DialKind.Plain }, ..] && !peer.CrossesNat(transport.Address);
        try
        {
            var (way, connection) = await DialRace.RunAsync(
                ways, way => way.HeadStartMs, (way, ended) => DialAsync(peer, way, ended),
                isFinal: (way, error) => expectsPlain && way.Kind == DialKind.Plain && IsRefusal(error), cancel).ConfigureAwait(false);
            Remember(peer, way, mayBeOutage: expectsPlain && way.Kind == DialKind.Call);
            return connection;
        }
        catch (SocketException error) when (IsRefusal(error))
        {
            // The refusal is reported at once, since the process has probably ended. If it was a firewall's, the next stream knows.
            if (!transport.Address.SharesNetworkWith(peer.Address)) _ = TryCallAsync(peer);
            throw;
        }
    }

    List<DialWay> WaysTo(PeerPath peer, bool mayRelay)
    {
        List<DialWay> ways = [];
        if (peer.IsAtItsAddress) ways.Add(new DialWay(DialKind.Plain, peer.Address, PlainHeadStartMs));
        else if (!peer.Path.IsRelayed) ways.Add(new DialWay(DialKind.Checked, peer.Path.Endpoint, HeadStartMs: 0));
        if (!peer.Path.IsRelayed) ways.Add(new DialWay(DialKind.Call, peer.Address, HeadStartMs));
        // An advertised address may take connections although the peer's datagrams come from another.
        if (!peer.IsAtItsAddress && !peer.Path.IsRelayed) ways.Add(new DialWay(DialKind.Checked, peer.Address, HeadStartMs: 0));
        if (mayRelay)
            ways.AddRange(transport.Routing.RelaysTo(peer.Address).Select(relay => new DialWay(DialKind.Relayed, relay, HeadStartMs)));
        if (Recall(peer) is not { Kind: not DialKind.Plain } last) return ways;
        var isPossible = ways.RemoveAll(last.IsSameAs) > 0 || (mayRelay && last.Kind == DialKind.Relayed);
        if (!isPossible) return ways;
        return [last with { HeadStartMs = HeadStartMs }, .. ways.Select(way => way with { HeadStartMs = way.HeadStartMs / 3 })];
    }

    async Task<TcpConnection> DialAsync(PeerPath peer, DialWay way, CancellationToken cancel)
    {
        switch (way.Kind)
        {
            case DialKind.Plain:
                return await DialPlainAsync(peer.Address, cancel).ConfigureAwait(false);
            case DialKind.Call:
                return open.Add(peer.Address, await calls.CallAsync(peer, cancel).ConfigureAwait(false));
            case DialKind.Checked:
                var check = new Bridge(BridgeKind.Check, Bridge.NewTicket(), peer.Address);
                return open.Add(peer.Address, await transport.OpenBridgeAsync(way.Via, check, cancel).ConfigureAwait(false));
            default:
                var relay = await ConnectAsync(way.Via, mayRelay: false, cancel).ConfigureAwait(false);
                var bridge = new Bridge(BridgeKind.Relay, Bridge.NewTicket(), peer.Address);
                return await transport.OpenBridgeAsync(relay, bridge, cancel).ConfigureAwait(false);
        }
    }

    async Task<TcpConnection> DialPlainAsync(NodeAddress to, CancellationToken cancel) =>
        open.Add(to, (TcpConnection)await TcpConnection.OpenAsync(to, cancel).ConfigureAwait(false));

    async Task TryCallAsync(PeerPath peer)
    {
        using var deadline = new CancellationTokenSource(FrameWire.Connect);
        try
        {
            using var connection = await calls.CallAsync(peer, deadline.Token).ConfigureAwait(false);
            Remember(peer, new DialWay(DialKind.Call, peer.Address, HeadStartMs), mayBeOutage: false);
        }
        catch (Exception failed) when (failed is SocketException or OperationCanceledException)
        {
            // It has ended indeed.
        }
    }

    DialWay? Recall(PeerPath peer)
    {
        lock (successes)
        {
            if (!successes.TryGetValue(peer.Address, out var last)) return null;
            var age = Environment.TickCount64 - last.Since;
            var hasExpired = last.Way.Kind == DialKind.Relayed ? age >= RelayKeptMs : last.Firewall is not null && age >= FirewallKeptMs;
            if (last.Node == peer.Node && !hasExpired) return last.Firewall is { IsConclusive: false } ? null : last.Way;
            successes.Remove(peer.Address);
            return null;
        }
    }

    void Remember(PeerPath peer, DialWay way, bool mayBeOutage)
    {
        var now = Environment.TickCount64;
        lock (successes)
        {
            if (successes.Count >= MaxRemembered) successes.Clear();
            if (!successes.TryGetValue(peer.Address, out var last) || !last.Way.IsSameAs(way))
                successes[peer.Address] = last = new Success(way, peer.Node, now, mayBeOutage ? new FirewallEvidence() : null);
            last.Firewall?.Add(now);
        }
    }

    static bool IsRefusal(Exception error) => error is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
}
