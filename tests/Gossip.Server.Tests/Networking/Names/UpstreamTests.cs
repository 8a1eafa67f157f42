using System.Net;
using System.Net.Sockets;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Names;

namespace Gossip.Networking.Tests.Names;

/// <summary>The machine's name servers are real ones on loopback.</summary>
public sealed class UpstreamTests
{
    static readonly DnsQuestion Question = new(DomainName.Parse("web.default.svc.cluster.local"), RecordType.A, RecordClass.INet);

    public UpstreamTests() => TestSystem.RequireLinux(TestSystem.LoopbackRange);

    [Fact]
    public async Task A_silent_server_is_skipped_and_then_no_longer_queried_first()
    {
        var (silentAt, liveAt) = (FreeAddress(), FreeAddress());
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        silent.Bind(silentAt);
        using var live = Serve(liveAt, "10.96.0.21");
        var upstream = new Upstream(() => [silentAt, liveAt], FreeAddress());

        const int Queries = 10;
        for (var i = 0; i < Queries; i++) Assert.Equal("10.96.0.21", await QueryAsync(upstream));

        var received = 0;
        for (; silent.Available > 0; received++) silent.Receive(new byte[512]);
        Assert.InRange(received, 1, Queries / 2);
    }

    [Fact]
    public async Task A_changed_list_is_used_without_a_restart()
    {
        var (firstAt, secondAt) = (FreeAddress(), FreeAddress());
        using NameServer first = Serve(firstAt, "10.96.0.21"), second = Serve(secondAt, "10.96.0.22");
        IPEndPoint[] servers = [FreeAddress(), firstAt]; // the first port is closed
        var upstream = new Upstream(() => servers, FreeAddress());
        Assert.Equal("10.96.0.21", await QueryAsync(upstream));

        servers = [secondAt];

        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (await QueryAsync(upstream) != "10.96.0.22") await Task.Delay(50, limit.Token);
    }

    [Fact]
    public async Task The_node_never_forwards_to_itself()
    {
        var self = FreeAddress();
        using var server = Serve(self, "10.96.0.21");
        Assert.Null(await QueryAsync(new Upstream(() => [self], self)));
    }

    static IPEndPoint FreeAddress() =>
        new(new IPAddress([127, 54, (byte)Random.Shared.Next(256), (byte)Random.Shared.Next(1, 255)]), 1053);

    static NameServer Serve(IPEndPoint at, string address)
    {
        var server = new NameServer(at, () => []);
        server.Use(new NameTable([new ServiceName("default", "web", Ipv4.TryParse(address), "", [], [])]));
        return server;
    }

    static async Task<string?> QueryAsync(Upstream upstream) =>
        (await upstream.QueryAsync(Question, new DnsQueryOptions()))?.AnswerRecords.OfType<ARecord>().Single().Address.ToString();
}
