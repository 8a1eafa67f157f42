using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Proxies;
using Gossip.Node.Calls;

namespace Gossip.Networking.Tests;

/// <summary>Pods are sockets of this test at addresses of 127.0.0.0/8, as plain process pods have them.</summary>
public sealed class LoopbackNetworkTests : IAsyncDisposable
{
    static readonly int Own = 1 + Environment.ProcessId % 250; // tests of another checkout may run beside these

    readonly List<NodeNote> notes = [];
    readonly IPodNetwork network;
    readonly List<IDisposable> pods = [];

    public LoopbackNetworkTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        var facts = new RuntimeFacts("", NodeId.Of("n1"), NodeAddress.V4(0x7F00_0001, 1), [], note => notes.Add(note));
        network = LoopbackNetwork.OnThisMachine()(facts)!;
    }

    static Ipv4 Service => Ipv4.TryParse($"10.96.77.{Own}")!.Value;

    IPAddress Seen => IPAddress.Parse(network.Terms.SeenByPods(Service).ToString());

    /// <summary>Says its name to whoever connects, after it heard a byte.</summary>
    Backend Web(int number)
    {
        var listener = new TcpListener(IPAddress.Parse($"127.77.{Own}.{number}"), 0);
        listener.Start();
        pods.Add(listener);
        _ = Task.Run(async () =>
        {
            while (true)
            {
                using var caller = await listener.AcceptSocketAsync();
                await caller.ReceiveAsync(new byte[1]);
                await caller.SendAsync(Encoding.UTF8.GetBytes($"pod {number}"));
            }
        });
        var at = (IPEndPoint)listener.LocalEndpoint;
        return new Backend(Ipv4.TryParse(at.Address.ToString())!.Value, (ushort)at.Port);
    }

    void Apply(PortProtocol protocol, params Backend[] to) => network.Apply(new NetworkPlan(
        [new Balancer("default/web:7780", protocol, [new Frontend(Service, 7780)], [.. to], KeepsClients: false, ShowsCaller: true)],
        [], [], []));

    async Task<string> CallAsync()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(Seen, 7780);
        await client.Client.SendAsync(new byte[1]);
        client.Client.Shutdown(SocketShutdown.Send);
        var heard = new List<byte>(); // no NetworkStream: it refuses a connection that is closed in one direction
        var part = new byte[64];
        while (await client.Client.ReceiveAsync(part) is > 0 and var read) heard.AddRange(part[..read]);
        return Encoding.UTF8.GetString([.. heard]);
    }

    [Fact]
    public void A_process_that_takes_the_port_of_its_service_can_start_and_counts_as_in_use()
    {
        var name = new ObjectName("Service", "default", "web");
        var starting = new Balancer("web", PortProtocol.Tcp, [new Frontend(Service, 18_061)], [], false, true)
        {
            Service = name,
            MaySleep = true,
            UntriedPort = 18_061,
        };
        network.Apply(new NetworkPlan([starting], [], [], []));
        using var process = new TcpListener(Seen, 18_061);
        process.Start();

        network.Apply(new NetworkPlan([starting with { To = [Web(1) with { Port = 18_061 }] }], [], [], []));
        Assert.Equal([name], network.CountConnections(_ => true).Keys);
        Assert.Contains("cannot sleep", Assert.Single(notes).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Callers_are_shared_out_and_a_pod_that_refuses_costs_them_nothing()
    {
        var (one, two) = (Web(1), Web(2));
        var closed = one with { Port = 1 };
        Apply(PortProtocol.Tcp, one, two, closed);
        var answers = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 64; i++) answers.Add(await CallAsync());
        Assert.Equal(["pod 1", "pod 2"], answers.Order(StringComparer.Ordinal));

        Apply(PortProtocol.Tcp, two);
        for (var i = 0; i < 16; i++) Assert.Equal("pod 2", await CallAsync());

        Apply(PortProtocol.Tcp);
        var refused = await Assert.ThrowsAsync<SocketException>(CallAsync);
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
        Assert.Empty(notes);
    }

    [Fact]
    public async Task An_open_connection_outlasts_the_services_last_endpoint()
    {
        using var pod = new TcpListener(IPAddress.Parse($"127.77.{Own}.5"), 0);
        pod.Start();
        Apply(PortProtocol.Tcp, new Backend(Ipv4.TryParse($"127.77.{Own}.5")!.Value, (ushort)((IPEndPoint)pod.LocalEndpoint).Port));
        using var client = new TcpClient();
        await client.ConnectAsync(Seen, 7780);
        using var accepted = await pod.AcceptSocketAsync();

        Apply(PortProtocol.Tcp);
        await Assert.ThrowsAsync<SocketException>(CallAsync);
        await accepted.SendAsync(new byte[] { 7 });
        Assert.Equal(1, await client.Client.ReceiveAsync(new byte[1]));
    }

    [Fact]
    public void A_client_keeps_its_pod_while_others_come_and_go_and_a_stranger_gets_none()
    {
        static Backend Pod(int number) => new(new Ipv4(0x7F00_0000 + (uint)number), 80);
        var two = new Balancer("web", PortProtocol.Tcp, [], [Pod(2), Pod(3)], KeepsClients: true, ShowsCaller: true);
        var picker = new DestinationPicker(0);
        EndPoint[] Picks(Balancer balancer) =>
        [
            .. from client in Enumerable.Range(0, 64)
               let affinity = ConnectionForwarder.AffinityOf(balancer, new IPAddress([192, 0, 2, (byte)client]))
               select picker.Pick(ConnectionForwarder.ToDestinations(balancer.To, routes: null), affinity, default).At,
        ];

        var first = Picks(two);
        Assert.Equal(2, first.Distinct().Count());
        Assert.Equal(first, Picks(two with { To = [Pod(1), Pod(2), Pod(3)] }));
        var fewer = Picks(two with { To = [Pod(1), Pod(3)] });
        var kept = SharedSocket.PlaceOf(Pod(3));
        Assert.All(first.Zip(fewer).Where(pair => kept.Equals(pair.First)), pair => Assert.Equal(kept, pair.Second));
        Assert.False(ConnectionForwarder.IsAllowed(two with { Sources = [Ipv4Range.TryParse("10.0.0.0/8")!.Value] }, IPAddress.Loopback));
    }

    [Fact]
    public async Task Datagrams_and_their_answers_find_their_way_and_follow_the_pods()
    {
        using var one = new UdpClient(new IPEndPoint(IPAddress.Parse($"127.77.{Own}.3"), 0));
        using var two = new UdpClient(new IPEndPoint(IPAddress.Parse($"127.77.{Own}.4"), 0));
        using var caller = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        foreach (var pod in new[] { one, two })
        {
            var at = (IPEndPoint)pod.Client.LocalEndPoint!;
            Apply(PortProtocol.Udp, new Backend(Ipv4.TryParse(at.Address.ToString())!.Value, (ushort)at.Port));
            await caller.SendAsync(new byte[] { 7 }, new IPEndPoint(Seen, 7780));
            var heard = await pod.ReceiveAsync();
            await pod.SendAsync(new byte[] { heard.Buffer[0], 8 }, heard.RemoteEndPoint);
            Assert.Equal([7, 8], (await caller.ReceiveAsync()).Buffer);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await network.DisposeAsync();
        foreach (var pod in pods) pod.Dispose();
    }
}
