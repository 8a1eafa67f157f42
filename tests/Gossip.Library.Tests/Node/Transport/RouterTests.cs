using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Gossip.Node.Transport.Routing;
using Host = Gossip.Node.Tests.Transport.NatNetwork.Host;

namespace Gossip.Node.Tests.Transport;

public sealed class RouterTests() : RouterContract(isPlainFirst: false);

/// <summary>What holds with either transport.</summary>
public abstract class RouterContract
{
    private protected readonly NatNetwork network;
    private protected readonly Host seed;

    protected RouterContract(bool isPlainFirst)
    {
        network = new NatNetwork(isPlainFirst);
        seed = network.AddPublic();
    }

    [Fact]
    public void Nodes_behind_two_NATs_are_introduced_and_then_need_no_relay()
    {
        var (a, b) = (Join(network.AddNat(), 2), Join(network.AddNat(), 3));
        network.Run(2000);

        seed.IsDown = true;
        network.Run(300_000); // ten lifetimes of a mapping

        AssertFirstDatagramsArrive(a, b);
    }

    [Fact]
    public void A_symmetric_NAT_needs_a_relay_and_another_member_takes_over_when_it_dies()
    {
        var (a, b) = (Join(network.AddNat(), 2), Join(network.AddNat(isSymmetric: true), 3));
        network.Run(2000);
        AssertFirstDatagramsArrive(a, b);
        Assert.Equal(new NetworkPath(seed.Endpoint, IsRelayed: true), a.Router.PathTo(b.Router.Address));
        var other = network.AddPublic();
        network.Run(2000);

        seed.IsDown = true;

        network.AssertReaches(a, b, withinMs: 2000);
        network.AssertReaches(b, a, withinMs: 2000);
        Assert.Equal(new NetworkPath(other.Endpoint, IsRelayed: true), a.Router.PathTo(b.Router.Address));
    }

    [Fact]
    public void Nodes_with_the_same_private_address_get_different_ones_and_the_first_keeps_its_own()
    {
        var home = network.AddNat();
        Host[] all = [Join(network.AddNat(), 2), Join(home, 2), Join(network.AddNat(isSymmetric: true), 2), Join(home, 3), seed];
        network.Run(15_000);

        Assert.Equal(all[0].Endpoint, all[0].Router.Address);
        Assert.Distinct(all.Select(host => host.Router.Address));
        foreach (var a in all)
            foreach (var b in all.Where(b => b != a))
                AssertFirstDatagramsArrive(a, b);
        Assert.Equal(new NetworkPath(all[1].Endpoint, IsRelayed: false), all[3].Router.PathTo(all[1].Router.Address));
    }

    [Fact]
    public void The_address_of_a_node_that_is_gone_passes_to_its_successor()
    {
        Join(network.AddNat(), 2).IsDown = true;

        var successor = Join(network.AddNat(), 2);

        Assert.Equal(successor.Endpoint, successor.Router.Address);
        AssertFirstDatagramsArrive(seed, successor);
    }

    [Fact]
    public void Paths_come_back_after_a_NAT_has_lost_its_mappings()
    {
        var (a, b) = (Join(network.AddNat(), 2), Join(network.AddNat(), 3));
        network.Run(2000);

        a.Nat!.Restart();
        network.Run(Router.KeepAliveMs + 3000);

        AssertFirstDatagramsArrive(seed, a);
        seed.IsDown = true;
        AssertFirstDatagramsArrive(a, b);
    }

    [Fact]
    public void One_datagram_after_a_new_public_address_repairs_every_path_and_ends_the_dead_streams()
    {
        var (a, b, other) = (Join(network.AddNat(), 2), Join(network.AddNat(), 3), network.AddDistant());
        network.Run(3000);
        Host[] peers = [seed, b, other];
        foreach (var host in peers.Append(a)) host.Remapped.Clear();

        a.Nat!.MoveTo(0xC633_6499);
        a.SendDatagram(seed.Endpoint);
        network.Run(1000);

        foreach (var peer in peers)
        {
            AssertFirstDatagramsArrive(peer, a);
            Assert.Equal([a.Router.Address], peer.Remapped.Distinct());
            Assert.Contains(peer.Router.Address, a.Remapped);
        }
    }

    [Fact]
    public void Packets_replayed_from_another_endpoint_do_not_divert_a_path()
    {
        var a = Join(network.AddNat(), 2);
        network.Run(15_000);
        var path = seed.Router.PathTo(a.Router.Address);

        foreach (var packet in a.Sent.ToArray()) seed.Deliver(NodeAddress.V4(0x0A00_0001, 9), packet);

        Assert.Equal(path, seed.Router.PathTo(a.Router.Address));
    }

    [Fact]
    public void On_a_plain_network_a_request_and_its_response_cost_no_other_packet()
    {
        var other = network.AddPublic();
        for (var i = 0; i < 10; i++)
        {
            seed.SendDatagram(other.Endpoint);
            network.Run(10);
            other.SendDatagram(seed.Endpoint);
            network.Run(5000);
        }

        Assert.Equal((10, 10), (seed.Sent.Count, other.Sent.Count));
    }

    [Fact]
    public void The_largest_header_is_read_back_and_no_part_of_it_is_taken_for_a_header()
    {
        var header = new PacketHeader(PacketKind.Pong, Hop.FromRelay, 7, new NodeAddress(1, 2, 3), new NodeAddress(4, 5, 6));
        var bytes = new byte[TransportKinds.MaxHeader];
        Assert.Equal(bytes.Length, header.Write(bytes));

        for (var length = 0; length <= bytes.Length; length++)
        {
            ReadOnlySpan<byte> part = bytes.AsSpan(0, length);
            Assert.Equal(length == bytes.Length, PacketHeader.TryRead(ref part, out var read) && read == header);
        }
    }

    private protected Host Join(NatNetwork.Nat nat, uint number)
    {
        var host = network.AddBehind(nat, number);
        network.AssertReaches(host, seed);
        network.AssertReaches(seed, host);
        return host;
    }

    private protected void AssertFirstDatagramsArrive(Host a, Host b)
    {
        network.AssertReaches(a, b, withinMs: 1);
        network.AssertReaches(b, a, withinMs: 1);
    }
}
