using System.Net;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Node.Calls;

namespace Gossip.Node.Tests.Calls;

public sealed class NatCallsTests
{
    static readonly NodeAddress Server = NodeAddress.V4(0xCB00_7105, 7373), Home = NodeAddress.V4(0xC0A8_0102, 7373);
    static readonly NodeAddress Router = NodeAddress.V4(0xC633_6401, 7373);

    [Fact]
    public void A_host_app_avoids_a_host_behind_NAT_and_without_another_names_the_cause()
    {
        var calls = Create(ViewOf(hasKernelNetwork: false));
        Destination near = new(IPEndPoint.Parse("203.0.113.5:80"), NodeId.Of("server"));
        Destination far = new(IPEndPoint.Parse("192.168.1.2:80"), NodeId.Of("home"));
        Assert.Empty(calls.CheckHealth(network: null, runsPods: false));

        Assert.Same(near, Assert.Single(calls.Usable([near, far], NatHandling.Avoid, out var failure)));
        Assert.Null(failure);
        Assert.Empty(calls.Usable([far], NatHandling.Avoid, out failure));

        Assert.StartsWith("calls from server do not reach the pods of home: a NAT is between the two", failure, StringComparison.Ordinal);
        var problem = Assert.Single(calls.CheckHealth(network: null, runsPods: false));
        Assert.Equal(("PodsUnreachable", failure), (problem.Type, problem.Message));
    }

    [Theory, InlineData(true, "10.244.2.0:7373"), InlineData(false, "")]
    public void A_machine_behind_NAT_is_probed_at_its_first_pod_address_and_never_at_its_own(bool hasKernelNetwork, string expected)
    {
        var view = ViewOf(hasKernelNetwork);
        var calls = Create(view);

        Assert.Equal(expected, $"{calls.MachineOf(view.Nodes[1].Member)}");
        Assert.Equal("203.0.113.5:7373", $"{calls.MachineOf(view.Nodes[0].Member)}");
    }

    [Fact]
    public void A_private_address_is_avoided_until_the_peer_is_heard_there()
    {
        var view = ViewOf(hasKernelNetwork: false);
        var isHeard = false;
        var calls = new NatCalls(() => view) { MayBeElsewhere = _ => !isHeard };
        var changed = calls.ChangedFrom(calls.Refresh(view));
        Destination neighbour = new(IPEndPoint.Parse("192.168.1.2:80"), NodeId.Of("home"));
        Assert.Empty(calls.Usable([neighbour], NatHandling.Avoid, out _));
        Assert.False(changed.IsCompleted);

        isHeard = true;

        Assert.Single(calls.Usable([neighbour], NatHandling.Avoid, out _));
        Assert.True(changed.IsCompleted);
    }

    static NatCalls Create(ClusterView view)
    {
        var calls = new NatCalls(() => view) { EndpointAcrossNat = address => address == Home ? Router : null };
        calls.Refresh(view);
        return calls;
    }

    static ClusterView ViewOf(bool hasKernelNetwork)
    {
        var labels = Labels.Of((NetworkTerms.PoliciesLabel, hasKernelNetwork ? "true" : "false"));
        NodeView NodeOf(string name, NodeAddress address)
        {
            var card = new NodeCard(name, address, labels, [], Resources.Zero, [], "");
            var member = new Member(card, default, MemberState.Alive, default, new Capacity(1, 2, Resources.Zero, ""));
            return new NodeView(member with { Release = "0.6.0" }, labels, [], false, null, 1);
        }
        var status = new NetworkStatus("server")
        {
            HasResponder = true,
            Paths = [new PathStatus("home", PathKind.WireGuard) { Endpoint = "198.51.100.1:51820" }],
        };
        return new ClusterView(
            1, default, NodeId.Of("server"), [NodeOf("server", Server), NodeOf("home", Home)],
            [
                RowOf(1, "home", new(PodRangeKind.RangeField, Encoding.UTF8.GetBytes("\"10.244.2.0/23\""))),
                RowOf(2, "server", new(PodRangeKind.NetworkField, NetworkStatusJson.Write(status))),
            ],
            [], [], []);
    }

    static ObjectView RowOf(ulong number, string node, ObjectField field) =>
        new(new Uid(1, number), RangeBook.NameOf(node), "gossip.dev/v1", default, 1, 1, null, false, [field]);
}
