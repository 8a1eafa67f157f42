using Gossip.Core.Primitives;
using Gossip.Node.Transport.Routing;
using Host = Gossip.Node.Tests.Transport.NatNetwork.Host;

namespace Gossip.Node.Tests.Transport;

public sealed class PlainFirstRouterTests() : RouterContract(isPlainFirst: true)
{
    [Fact]
    public void On_one_network_only_the_datagrams_themselves_are_sent_and_no_timer_is_set()
    {
        var (other, down) = (network.AddPublic(), network.AddPublic());
        down.IsDown = true;

        Chat(seed, other);
        Chat(seed, down);

        Assert.All(seed.Sent.Concat(other.Sent), packet => Assert.True(packet is { IsRouted: false, Bytes: [1] }));
        Assert.Empty(seed.Router.Routes.All);
    }

    [Fact]
    public void Between_networks_without_NAT_one_hello_each_way_is_all_that_is_added()
    {
        var other = network.AddDistant();

        Chat(seed, other);

        Assert.All([seed, other], host =>
        {
            Assert.Equal(2, host.Sent.Count(packet => packet is not { IsRouted: false, Bytes: [1] })); // its hello and its response
            Assert.Null(host.TickAt);
        });
        Assert.True(seed.PlainFirst!.IsAtItsAddress(other.Endpoint));
    }

    [Fact]
    public void An_older_node_never_gets_a_routed_packet_and_hears_a_node_behind_NAT()
    {
        var old = network.AddDistant();
        old.IsOld = true;
        var home = Join(network.AddNat(), 2);

        Chat(seed, old);
        network.AssertReaches(home, old, withinMs: 1);
        network.Run(60_000);

        Assert.Equal(0, old.NotUnderstood);
    }

    [Fact]
    public void A_neighbour_that_is_rolled_back_gets_plain_datagrams_again()
    {
        var nat = network.AddNat();
        var (a, b) = (Join(nat, 2), Join(nat, 3));
        network.Run(3000);
        Assert.NotNull(a.Router.PathTo(b.Endpoint));

        b.IsOld = true;
        Chat(a, b);

        AssertFirstDatagramsArrive(a, b);
    }

    [Fact]
    public void What_happens_at_a_private_address_counts_only_for_a_peer_that_is_there()
    {
        var nat = network.AddNat();
        var (a, neighbour, elsewhere) = (Join(nat, 2), Join(nat, 3), Join(network.AddNat(), 4));
        network.Run(3000);

        Assert.True(a.PlainFirst!.IsAtItsAddress(neighbour.Endpoint));
        Assert.True(a.PlainFirst.IsAtItsAddress(seed.Endpoint));
        Assert.False(a.PlainFirst.IsAtItsAddress(elsewhere.Endpoint));
        Assert.False(a.PlainFirst.IsAtItsAddress(NodeAddress.V4(0xC0A8_0109, 7373)));
        Assert.False(seed.PlainFirst!.IsAtItsAddress(a.Endpoint));
    }

    [Fact]
    public void One_datagram_is_enough_to_learn_that_the_address_is_taken()
    {
        var first = Join(network.AddNat(), 2);
        var second = network.AddBehind(network.AddNat(), 2);

        second.SendDatagram(seed.Endpoint);
        network.Run(500);

        Assert.NotEqual(first.Router.Address, second.Router.Address);
        second.SendDatagram(first.Router.Address);
        Assert.DoesNotContain(second.Sent, packet => !packet.IsRouted && packet.To == second.Endpoint);
    }

    [Fact]
    public void A_newcomer_that_asks_a_neighbour_gives_way_to_a_member_elsewhere_with_its_address()
    {
        var nat = network.AddNat();
        var (elsewhere, neighbour) = (Join(network.AddNat(), 2), Join(nat, 3));
        network.Run(3000);
        var newcomer = network.AddBehind(nat, 2);

        Chat(newcomer, neighbour);

        Assert.Equal(elsewhere.Endpoint, elsewhere.Router.Address);
        Assert.NotEqual(newcomer.Endpoint, newcomer.Router.Address);
        AssertFirstDatagramsArrive(newcomer, neighbour);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_that_does_not_know_its_mapped_address_is_reached_by_its_private_one(bool isJoinerBehindNat)
    {
        var server = network.AddBehind(network.AddNat(), 5);
        server.MappedAs = NodeAddress.V4(0xC612_FF01, 7373);
        var joiner = isJoinerBehindNat ? network.AddBehind(network.AddNat(), 2) : network.AddDistant();

        joiner.SendDatagram(server.MappedAs.Value);
        network.Run(200);

        AssertFirstDatagramsArrive(joiner, server);
    }

    [Fact]
    public void A_relay_forwards_nothing_to_an_address_where_no_node_has_responded()
    {
        var home = Join(network.AddNat(), 2);
        var nobody = NodeAddress.V4(0xC612_FF02, 53);

        home.SendDatagram(nobody);
        network.Run(5000);

        Assert.Contains(seed.Sent, packet => packet.To == nobody);
        Assert.All(seed.Sent.Where(packet => packet.To == nobody), packet => Assert.True(Hello.Is(packet.Bytes)));
    }

    void Chat(Host a, Host b)
    {
        for (var i = 0; i < 10; i++)
        {
            a.SendDatagram(b.Router.Address);
            network.Run(100);
            if (!b.IsDown) b.SendDatagram(a.Router.Address);
            network.Run(900);
        }
    }
}
