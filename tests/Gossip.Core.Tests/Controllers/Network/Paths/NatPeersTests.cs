using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tests.Tables;
using Gossip.Core.View;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

public sealed class NatPeersTests
{
    static readonly NodeAddress Home = NodeAddress.V4(0xC0A8_0102, 7373), Router = NodeAddress.V4(0xC633_6401, 7373);

    [Fact]
    public void Every_node_leaves_the_same_addresses_behind_NAT_out_of_a_status_unless_none_would_be_left()
    {
        var world = new PathWorld();
        PathMachine[] machines =
        [
            world.Add("server", "203.0.113.5"), world.Add("home", "192.168.1.2", nat: "198.51.100.1"),
            world.Add("office", "192.168.7.2", nat: "198.51.100.2"),
        ];
        world.Run(20);

        var hosts = machines.Select(machine => machine.Address.Host).ToList();
        Assert.All(machines, machine => Assert.Equal(["203.0.113.5"], NatPeers.PreferReachable(hosts, world.ViewOf(machine))));
        Assert.Equal(hosts[1..], NatPeers.PreferReachable(hosts[1..], world.ViewOf(machines[0])));
    }

    [Fact]
    public void A_status_on_one_network_has_every_address()
    {
        var world = new PathWorld();
        PathMachine[] machines = [world.Add("a", "10.0.0.1"), world.Add("b", "10.0.0.2"), world.Add("c", "10.0.1.2")];
        world.Run(20);

        var hosts = machines.Select(machine => machine.Address.Host).ToList();
        Assert.Equal(hosts, NatPeers.PreferReachable(hosts, world.ViewOf(machines[0])));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_pod_at_the_address_of_a_node_behind_NAT_is_relayed_to_or_else_avoided_and_reported(bool hasKernelNetwork)
    {
        var cluster = new TestCluster();
        cluster.Create("hello", 1);
        cluster.Admit(cluster.Wanted[0], "n1", status: status => status with { Ip = Home.Host });
        cluster.Create(
            new ObjectName("Service", "default", "web"), Field("spec.selector", """{"app":"hello"}"""),
            Field("spec.ports", """[{"port":80}]"""));
        var plain = cluster.View;
        var view = plain with { Self = NodeId.Of("n0"), Nodes = [.. plain.Nodes.Select(Place)] };
        var planner = new NetworkPlanner();
        Assert.Null(Assert.Single(Assert.Single(planner.Plan(view).Balancers).To).Far);

        var nat = NatPeers.Of(view, address => address == Home ? Router : null, _ => false);
        var backends = Assert.Single(planner.Plan(view, nat).Balancers).To;

        Assert.True(NatPeers.Of(view, address => address, address => address == Home).IsHidden("n1"));
        Assert.False(NatPeers.Of(view, address => address, _ => false).IsHidden("n1"));
        if (hasKernelNetwork) Assert.Empty(backends);
        else Assert.NotNull(Assert.Single(backends).Far);
        Assert.Equal(hasKernelNetwork ? ["n1"] : [], nat.Unreachable(view, relays: true).Select(member => member.Name));

        NodeView Place(NodeView node) => node.Member.Name switch
        {
            "n0" when hasKernelNetwork => node with { Labels = Labels.Of((NetworkTerms.PoliciesLabel, "true")) },
            "n1" => node with { Member = node.Member with { Card = node.Member.Card with { Address = Home } } },
            _ => node,
        };
    }
}
