using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

/// <summary>Which endpoints get a Service's traffic. Pod i has the address 127.0.0.(i + 1), and this node is n0.</summary>
public class ServiceTrafficTests
{
    const string LoadBalancer = "\"LoadBalancer\"";

    readonly TestCluster cluster = new();
    readonly NetworkPlanner planner = new();

    NetworkPlan Plan => planner.Plan(cluster.View);

    string Backends => string.Join(' ', Plan.Balancers[0].To.Select(one => one.Address.Value & 255));

    void Serve(params ObjectField[] more) => cluster.Create(
        new ObjectName("Service", "default", "hello"),
        [Field("spec.selector", """{"app":"hello"}"""), Field("spec.ports", """[{"port":80}]"""), .. more]);

    static AdmissionStatus Ending(AdmissionStatus status, bool serves) => status with
    {
        Ready = false,
        Containers = [new ContainerState("web", ContainerStage.Running, 0, default, 0, "", "") { Ready = serves }],
    };

    [Theory, InlineData(true, "1"), InlineData(false, "")]
    public void A_deleted_pod_keeps_its_connections_and_gets_new_ones_while_it_serves_and_no_other_is_ready(bool serves, string fallback)
    {
        cluster.Create("hello", 2);
        var first = cluster.Admit(cluster.Wanted[0], "n0", status: status => Ending(status, serves));
        var second = cluster.Admit(cluster.Wanted[1], "n1");
        Serve();
        Assert.IsType<Deleted>(cluster.Do(new DeleteObject(new ObjectName("Pod", "default", cluster.Wanted[0].Name), null)));

        Assert.Equal("2", Backends);
        Assert.Contains(Ipv4.TryParse("127.0.0.1")!.Value, Plan.Running);
        cluster.Withdraw(second);
        Assert.Equal(fallback, Backends);
        Assert.Empty(Plan.Names[0].Hosts);
        cluster.Withdraw(first);
        Assert.Equal("", Backends);
        Assert.Empty(Plan.Running);
    }

    [Fact]
    public void A_local_policy_falls_back_to_the_nodes_own_terminating_pod()
    {
        cluster.Create("hello", 2);
        cluster.Admit(cluster.Wanted[0], "n0", status: status => Ending(status, serves: true) with { Draining = true });
        cluster.Admit(cluster.Wanted[1], "n1");
        Serve(Field("spec.internalTrafficPolicy", "\"Local\""));
        Assert.Equal("1", Backends);
    }

    [Fact]
    public void Published_addresses_include_unready_and_terminating_pods()
    {
        cluster.Create("hello", 2);
        cluster.Admit(cluster.Wanted[0], "n0", ready: false);
        cluster.Admit(cluster.Wanted[1], "n1", status: status => Ending(status, serves: false) with { Draining = true });
        Serve(Field("spec.publishNotReadyAddresses", "true"));
        Assert.Equal(("1 2", 2), (Backends, Plan.Names[0].Hosts.Length));
    }

    [Theory, InlineData("PreferClose", "1 2"), InlineData("PreferSameNode", "1")]
    public void Traffic_stays_close_while_a_pod_is_there(string distribution, string close)
    {
        foreach (var (node, zone) in new[] { ("n0", "a"), ("n1", "a"), ("n2", "b") })
            cluster.Member(node, MemberState.Alive, Labels.Of((BalancerPlanner.ZoneLabel, zone)));
        cluster.Create("hello", 3);
        Uid[] pods = [.. Enumerable.Range(0, 3).Select(i => cluster.Admit(cluster.Wanted[i], $"n{i}"))];
        Serve(Field("spec.trafficDistribution", $"\"{distribution}\""));

        Assert.Equal(close, Backends);
        cluster.Withdraw(pods[0]);
        Assert.Equal("2", Backends);
        cluster.Withdraw(pods[1]);
        Assert.Equal("3", Backends);
    }

    [Theory]
    [InlineData("""["10.1.2.3/8"," 10.4.0.0/16","192.0.2.0/24"]""", "10.0.0.0/8 192.0.2.0/24")]
    [InlineData("""["2001:db8::/32"]""", "")]
    public void Source_ranges_guard_the_load_balancers_port_and_not_the_node_port(string ranges, string admitted)
    {
        Serve(Field("spec.type", LoadBalancer), Field("spec.loadBalancerSourceRanges", ranges));
        var guarded = Assert.Single(Plan.Balancers, one => one.Sources is not null);
        Assert.Equal([new Frontend(null, 80)], guarded.At);
        Assert.Equal(admitted, string.Join(' ', guarded.Sources!.Value));
    }

    [Fact]
    public void Two_load_balancers_share_port_53_by_protocol()
    {
        foreach (var (name, protocol) in new[] { ("a", "TCP"), ("b", "UDP"), ("c", "UDP") })
            cluster.Create(
                new ObjectName("Service", "default", name), Field("spec.type", LoadBalancer),
                Field("spec.ports", $$"""[{"port":53,"protocol":"{{protocol}}"}]"""));
        Assert.Equal(["a", "b"], LoadBalancers.Judge(cluster.View).Where(one => one.Value == "").Select(one => one.Key.Name));
    }

    [Fact]
    public void A_load_balancer_of_another_class_is_served_at_the_address_that_its_controller_gave_it()
    {
        Serve(
            Field("spec.type", LoadBalancer), Field("spec.loadBalancerClass", "\"example.org/other\""),
            Field("status", """{"loadBalancer":{"ingress":[{"ip":"192.0.2.80"}]}}"""));
        var outside = Plan.Balancers[1].At.Where(at => at.Port == 80);
        Assert.Equal([new Frontend(Ipv4.TryParse("192.0.2.80"), 80)], outside);
    }

    [Fact]
    public void One_address_may_have_its_ports_in_several_subsets()
    {
        cluster.Create(
            new ObjectName("Service", "default", "db"), Field("spec.ports", """[{"name":"a","port":1},{"name":"b","port":2}]"""));
        cluster.Create(new ObjectName("Endpoints", "default", "db"), Field("subsets", """
            [{"addresses":[{"ip":"192.0.2.7"}],"ports":[{"name":"a","port":11}]},
             {"addresses":[{"ip":"192.0.2.7"}],"ports":[{"name":"b","port":12}]}]
            """));
        Assert.Equal([11, 12], Plan.Balancers.Select(one => (int)Assert.Single(one.To).Port));
    }
}
