using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using Gossip.Core.View;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

/// <summary>The tunnel leaves WireGuard's usual port to the owner's VPN. This node is n0.</summary>
public sealed class TunnelPortTests
{
    const string Earlier = """{"machine":"m","responder":true}""", Current = """{"machine":"m","responder":true,"port":7371}""";

    const string Vpn = """
        {"metadata":{"labels":{"app":"vpn"}},
         "spec":{"containers":[{"name":"vpn","image":"vpn","ports":[{"containerPort":51820,"hostPort":51820,"protocol":"UDP"}]}]}}
        """;

    readonly TestCluster cluster = new();
    readonly NetworkPlanner planner = new();

    PathPlan Paths => planner.Plan(cluster.Views.Build(cluster.Now, ViewScope.NetworkPods)).Paths;

    [Theory, InlineData("n0", true), InlineData("n1", false)]
    public void A_node_from_an_earlier_release_has_the_usual_port_until_a_pod_of_its_machine_needs_it(string node, bool isNeeded)
    {
        AddNodes(Earlier);
        cluster.Create("vpn", 1, Vpn);
        Assert.True(Paths is { Stored.Port: 51820, NeedsVpnPort: false });

        cluster.Admit(cluster.Wanted[0], node, ready: false,
            status => status with { Phase = PodPhase.Pending, StartedAt = default, Ip = "" });

        Assert.Equal(isNeeded, Paths.NeedsVpnPort);
    }

    [Theory, InlineData(Current, 51820, true), InlineData(Earlier, 51820, false), InlineData(Current, 7371, false)]
    public void A_load_balancer_gets_a_port_that_no_tunnel_has(string status, int port, bool getsIt)
    {
        AddNodes(status);
        var name = new ObjectName("Service", "default", "vpn");
        cluster.Create(name, Field("spec.type", "\"LoadBalancer\""), Field("spec.ports", $$"""[{"port":{{port}},"protocol":"UDP"}]"""));

        Assert.Equal(
            getsIt ? "" : $"port {port} of the nodes belongs to WireGuard: use another, or its node port",
            LoadBalancers.Judge(cluster.View)[name]);
    }

    void AddNodes(string status)
    {
        for (var i = 0; i < 2; i++)
        {
            cluster.Members.Addresses[$"n{i}"] = NodeAddress.V4(0xC000_0201 + (uint)i, 7373);
            cluster.Member($"n{i}", MemberState.Alive, Labels.Of((NetworkTerms.PoliciesLabel, "true")));
            cluster.Create(
                RangeBook.NameOf($"n{i}"), Field(PodRangeKind.NetworkField, status),
                Field(PodRangeKind.RangeField, $"\"{ClusterRanges.Legacy.Pods[512 * i]}/23\""));
        }
    }
}
