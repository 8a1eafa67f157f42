using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Gossip.Node.Transport.Routing;
using Gossip.Transports.Lidgren.Streams;

namespace Gossip.Node.Tests.Lidgren;

/// <summary>Two tunnels with no network between them: the test decides which packet arrives, and when.</summary>
public sealed class StreamTunnelTests : IAsyncDisposable
{
    static readonly NodeAddress AtA = NodeAddress.V4(1, 1), AtB = NodeAddress.V4(2, 1);

    readonly Channel<(NodeAddress To, PacketKind Kind, byte[] Body)> wire = Channel.CreateUnbounded<(NodeAddress, PacketKind, byte[])>();
    readonly ConcurrentBag<StreamTunnel> tunnels = [];
    readonly CancellationTokenSource timeout = new(TimeSpan.FromSeconds(30)); // a bound for broken code, not a measure
    readonly StreamTunnel a;
    volatile StreamTunnel b;

    public StreamTunnelTests() => (a, b) = (Create(), Create());

    [Fact]
    public async Task Two_nodes_that_connect_to_each_other_at_once_both_succeed()
    {
        var fromA = a.ConnectAsync(AtB, timeout.Token).AsTask();
        await wire.Reader.ReadAsync(timeout.Token); // lost, so B's first packet arrives before A's
        var fromB = b.ConnectAsync(AtA, timeout.Token).AsTask();
        _ = DeliverAsync();

        await AssertCarriesAsync(await fromA, b);
        await AssertCarriesAsync(await fromB, a);
    }

    [Fact]
    public async Task A_stream_to_a_peer_that_crashed_has_ended_by_the_time_its_successor_is_heard()
    {
        _ = DeliverAsync();
        var old = await a.ConnectAsync(AtB, timeout.Token);
        await AssertCarriesAsync(old, b);

        b = Create();
        await AssertCarriesAsync(await b.ConnectAsync(AtA, timeout.Token), a);

        Assert.True(old.IsReadable);
        Assert.Equal(0, await old.ReceiveAsync(new byte[1], timeout.Token));
    }

    [Fact]
    public async Task A_full_window_is_not_resent_while_a_slow_link_could_still_be_carrying_it()
    {
        const int Window = 64;
        var connecting = a.ConnectAsync(AtB, timeout.Token).AsTask();
        var resending = LoseFullPacketsAsync(Window + Window / 2);
        var stream = await connecting;
        var clock = Stopwatch.StartNew();

        await stream.SendAsync(new byte[LidgrenStream.Window], timeout.Token);
        await resending;

        // A busy machine can only make this longer.
        Assert.InRange(clock.ElapsedMilliseconds, 400, long.MaxValue);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(tunnels.Select(tunnel => tunnel.DisposeAsync().AsTask()));
        wire.Writer.Complete();
        timeout.Dispose();
    }

    StreamTunnel Create()
    {
        StreamTunnel? tunnel = null;
        tunnels.Add(tunnel = new StreamTunnel((to, kind, body) =>
        {
            if (tunnel == a || tunnel == b) wire.Writer.TryWrite((to, kind, body.ToArray()));
        }));
        return tunnel;
    }

    async Task DeliverAsync()
    {
        await foreach (var (to, kind, body) in wire.Reader.ReadAllAsync())
            (to == AtA ? a : b).Receive(to == AtA ? AtB : AtA, kind, body);
    }

    async Task LoseFullPacketsAsync(int count)
    {
        while (count > 0)
        {
            var (to, kind, body) = await wire.Reader.ReadAsync(timeout.Token);
            if (body.Length >= LidgrenEngine.MaxPacket) count--;
            else (to == AtA ? a : b).Receive(to == AtA ? AtB : AtA, kind, body);
        }
    }

    async Task AssertCarriesAsync(IConnection from, StreamTunnel to)
    {
        await from.SendAsync(new byte[] { 42 }, timeout.Token);
        var (accepted, buffer) = (await to.AcceptAsync(timeout.Token), new byte[2]);
        Assert.Equal((1, 42), (await accepted.ReceiveAsync(buffer, timeout.Token), buffer[0]));
    }
}
