using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;
using Gossip.Node.Tests.Transport;
using Gossip.Node.Transport;
using Gossip.Transports.Lidgren;

namespace Gossip.Node.Tests.Lidgren;

public sealed class LidgrenTransportTests : TransportContract
{
    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private protected override ITransport Create(Keyring keyring, ushort port = 0, string cluster = "home") =>
        new LidgrenTransport(new IPEndPoint(IPAddress.Loopback, port), null, cluster, keyring);

    [Fact]
    public async Task Both_sides_report_a_mismatch_of_transports_whichever_sends_first()
    {
        var atSockets = new Arrivals();
        await using var sockets = new SocketTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "home", Keyring);
        sockets.Start(atSockets);

        sockets.Send(B.Address, Bytes(10));
        Assert.Equal((Reject.OtherTransport, Reject.OtherTransport), (await AtB.RejectAsync(), await atSockets.RejectAsync()));

        A.Send(sockets.Address, Bytes(Limits.DatagramPayload));
        Assert.Equal((Reject.OtherTransport, Reject.OtherTransport), (await AtA.RejectAsync(), await atSockets.RejectAsync()));
        Assert.False(AtA.HasMore || AtB.HasMore || atSockets.HasMore);
    }

    [Fact]
    public async Task A_seed_probe_tells_a_node_from_a_closed_port_and_from_the_other_transport()
    {
        TestSystem.RequireLinux("reports of closed UDP ports");
        await using var sockets = new SocketTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "home", Keyring);
        await using var seed = (NetworkTransport)Create(Keyring);
        seed.SessionHandler = async (_, _, stop) =>
        {
            await Task.Delay(Timeout.Infinite, stop);
            return Reject.None;
        };
        sockets.Start(new Arrivals());
        seed.Start(new Arrivals());
        var lidgren = (NetworkTransport)A;

        var probes = await Task.WhenAll(
            SeedProbe.RunAsync(lidgren, seed.Address, Cancel), SeedProbe.RunAsync(lidgren, await NobodyAsync(), Cancel),
            SeedProbe.RunAsync(lidgren, sockets.Address, Cancel), SeedProbe.RunAsync(sockets, seed.Address, Cancel));

        Assert.Equal(
            [SeedStatus.Accepted, SeedStatus.ConnectionRefused, SeedStatus.OtherTransport, SeedStatus.OtherTransport],
            probes.Select(probe => probe.Status));
    }

    [Fact]
    public async Task Packets_without_the_key_get_no_response_and_open_no_stream()
    {
        using var stranger = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        // Every type of Lidgren's own messages: handshake, ping, discovery and NAT introduction among them.
        for (var type = 128; type <= 143; type++)
        {
            await stranger.SendAsync((byte[])[(byte)type, 0, 0, 160, 1, .. Bytes(52)], B.Address.ToEndPoint(), Cancel);
            Assert.Equal(Reject.OldVersion, await AtB.RejectAsync());
        }

        A.Send(B.Address, Bytes(10));
        await AtB.DatagramAsync();
        Assert.Equal((0, 0), (stranger.Available, ((LidgrenTransport)B).OpenStreams));
    }

    [Fact]
    public async Task A_reader_that_stalls_stops_the_sender_and_not_the_datagrams()
    {
        await using var stalled = (NetworkTransport)Create(Keyring);
        var (arrivals, resume) = (new Arrivals(), new TaskCompletionSource());
        const int Frames = 32; // four windows
        stalled.SessionHandler = async (connection, _, stop) =>
        {
            await resume.Task.WaitAsync(stop);
            for (var i = 0; i < Frames; i++) await connection.ReceiveAsync(TimeSpan.FromSeconds(30));
            return Reject.None;
        };
        stalled.Start(arrivals);
        using var session = await ((NetworkTransport)A).OpenSessionAsync(stalled.Address, Cancel);
        var sends = Enumerable.Range(0, Frames).Select(_ => session.SendAsync(0, 0, new byte[32 * 1024]).AsTask()).ToList();
        await sends[6];

        // Twice the whole amount passes on another stream meanwhile.
        for (var i = 0; i < 2; i++) A.SendFrame(stalled.Address, new byte[1 << 20]);
        for (var i = 0; i < 2; i++) await arrivals.FrameAsync();
        A.Send(stalled.Address, Bytes(10));
        await arrivals.DatagramAsync();
        Assert.Equal(7, sends.Count(send => send.IsCompleted));

        resume.SetResult();
        await Task.WhenAll(sends);
    }

    [Fact]
    public async Task Frames_survive_the_loss_of_every_tenth_packet_and_their_sockets_are_released()
    {
        using var link = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var at = ((IPEndPoint)link.Client.LocalEndPoint!).ToNodeAddress();
        var sender = Create(Keyring);
        sender.Start(new Arrivals());
        _ = LoseAsync(link, sender.Address, B.Address);

        for (var i = 0; i < 10; i++) sender.SendFrame(at, Bytes(20_000, i));
        for (var i = 0; i < 10; i++) Same(sender.Address, Bytes(20_000, i), await AtB.FrameAsync());

        await sender.DisposeAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (((LidgrenTransport)B).OpenStreams > 0) await Task.Delay(10, timeout.Token);
    }

    /// <summary>Forwards between two addresses until the socket is disposed.</summary>
    static async Task LoseAsync(UdpClient link, NodeAddress a, NodeAddress b)
    {
        for (var count = 0; ; count++)
        {
            var packet = await link.ReceiveAsync();
            if (count % 10 != 0) await link.SendAsync(packet.Buffer, (packet.RemoteEndPoint.ToNodeAddress() == a ? b : a).ToEndPoint());
        }
    }
}
