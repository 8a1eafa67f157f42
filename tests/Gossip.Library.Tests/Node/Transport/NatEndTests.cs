using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Transport;

/// <summary>A node stops acting as behind NAT when the evidence for that is refuted.</summary>
public sealed class NatEndTests
{
    static readonly NodeAddress Outside = NodeAddress.V4(0xC633_6401, 40_000);

    [Fact]
    public void A_translation_ends_when_a_peer_sees_the_node_at_its_new_address()
    {
        var router = new NatNetwork(isPlainFirst: true).AddPublic().Router;
        router.OnSeenAs(Outside);

        router.OnSeenAs(router.Address);
        Assert.True(router.IsBehindNat); // That peer may be on the same side of the NAT.

        router.Address = NodeAddress.V4(0xCB00_7163, 7373);
        router.OnSeenAs(router.Address);
        Assert.False(router.IsBehindNat);
    }

    [Fact]
    public void An_open_firewall_does_not_end_a_translation()
    {
        var router = new NatNetwork(isPlainFirst: true).AddPublic().Router;
        router.OnSeenAs(Outside);

        router.SetFirewall(true);
        router.SetFirewall(false);

        Assert.True(router.IsBehindNat);
    }

    [Fact]
    public async Task A_firewall_is_forgotten_when_a_machine_that_needed_calls_connects()
    {
        await using var node = new SocketTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "home", Keyring.Generate());
        node.Start(new Arrivals());
        var caller = NodeAddress.V4(0x7F00_0001, 9);
        bool IsBehindNat() => node.Routing.PathTo(caller).IsBehindNat;
        node.Routing.OnBlockedCaller(caller, now: 0);
        node.Routing.OnBlockedCaller(caller, now: 5_000);

        node.Routing.OnAccepted(Outside);
        Assert.True(IsBehindNat()); // The firewall may admit only some machines.

        using var connection = new TcpClient();
        await connection.ConnectAsync(node.Address.ToEndPoint());
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (IsBehindNat()) await Task.Delay(5, timeout.Token);

        node.Routing.OnBlockedCaller(caller, now: 10_000);
        Assert.False(IsBehindNat());
    }
}
