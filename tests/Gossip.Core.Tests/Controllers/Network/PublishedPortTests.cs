using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.Tests.Tables;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

/// <summary>What pods with Docker's network get. This node is n0, and each node has a machine of its own.</summary>
public class PublishedPortTests
{
    const string Template = """
        {"metadata":{"labels":{"app":"hello"},"annotations":{"gossip.dev/docker-network":"true",
           "gossip.dev/dns-servers":"192.0.2.53,127.0.0.1,10.96.3.3"}},
         "spec":{"containers":[{"name":"web","image":"web","ports":[
           {"containerPort":80,"hostPort":8001},{"containerPort":81,"hostPort":8002,"hostIP":"127.0.0.1"}]}]}}
        """;

    readonly TestCluster cluster = new();
    readonly NetworkPlanner planner = new();

    public PublishedPortTests()
    {
        cluster.Create("hello", 2, Template);
        for (var i = 0; i < 2; i++)
        {
            cluster.Members.Addresses[$"n{i}"] = new NodeAddress(0, 0xFFFF_C000_0201 + (ulong)i, 7373); // 192.0.2.1 and .2
            cluster.Member($"n{i}", MemberState.Alive, Labels.Empty);
            var address = $"{Plan.Ranges.Pods[512 * i + 2]}";
            cluster.Admit(cluster.Wanted[i], $"n{i}", status: status => status with { Ip = address });
        }
    }

    NetworkPlan Plan => planner.Plan(cluster.View);

    void Publish(string name, string port, string annotations = "{}") => cluster.Create(
        new ObjectName("Service", "default", name), Field("spec.type", "\"LoadBalancer\""), Field("spec.selector", """{"app":"hello"}"""),
        Field("spec.ports", $"[{port}]"), Field("metadata.annotations", annotations));

    Balancer At(ushort port) => Assert.Single(Plan.Balancers, one => one.At.Contains(new Frontend(null, port)));

    [Fact]
    public void Only_the_called_machines_pod_of_a_published_port_sees_the_client()
    {
        Publish("published", """{"port":8000}""", """{"gossip.dev/published":"true"}""");
        Publish("plain", """{"port":9000}""");
        Assert.Equal([true, false], At(8000).To.Select(pod => pod.SeesCaller));
        Assert.Equal([false, false], At(9000).To.Select(pod => pod.SeesCaller));
        Assert.Equal([true, false], [At(8000).IsOnLoopback, At(9000).IsOnLoopback]);
    }

    [Fact]
    public void A_loopback_only_port_is_at_no_address_of_the_node_and_belongs_to_the_older_service()
    {
        foreach (var name in (string[])["first", "second"])
            cluster.Create(
                new ObjectName("Service", "default", name), Field("spec.selector", """{"app":"hello"}"""),
                Field("spec.ports", """[{"port":8000}]"""), Field("metadata.annotations", """{"gossip.dev/published":"loopback"}"""));

        var port = Assert.Single(Plan.Balancers, one => one.IsOnLoopbackOnly);
        Assert.Equal("first", port.Service?.Name);
        Assert.Equal([false, true], port.To.Select(pod => pod.Far is not null));
        Assert.DoesNotContain(Plan.Balancers, one => one.Service is not null && one.At.Any(at => at.Address is null));
        Assert.DoesNotContain(new NetworkPlanner { RestrictsPods = true }.Plan(cluster.View).Balancers, one => one.IsOnLoopbackOnly);
    }

    [Theory, InlineData("", false, true), InlineData("", true, false), InlineData("baseline", false, false)]
    [InlineData("privileged", true, true)]
    public void Only_a_privileged_namespace_gets_a_port_on_loopback(string level, bool isDefaultRestricted, bool opens)
    {
        Publish("published", """{"port":8000}""", """{"gossip.dev/published":"true"}""");
        var labels = level == "" ? "{}" : $$"""{"pod-security.kubernetes.io/enforce":"{{level}}"}""";
        cluster.Create(new ObjectName("Namespace", "", "default"), Field("metadata.labels", labels));
        var plan = new NetworkPlanner { RestrictsPods = isDefaultRestricted }.Plan(cluster.View);
        Assert.Equal(opens, plan.Balancers.Any(one => one.IsOnLoopback));
    }

    [Fact]
    public void The_kernel_forwards_a_host_port_unless_it_is_on_loopback_or_a_service_has_it()
    {
        var port = Assert.Single(Plan.Balancers);
        Assert.Equal([new Frontend(null, 8001)], port.At);
        Assert.Equal([new Backend(Plan.Ranges.Pods[2], 80)], port.To);
        Assert.True(port.ShowsCaller);
        Publish("other", """{"port":8001}""");
        Assert.StartsWith("default/other:", At(8001).Name, StringComparison.Ordinal);
    }

    [Fact]
    public void A_range_keeps_its_numbers_and_competes_for_each_of_them()
    {
        Publish("media", """{"port":10000,"protocol":"UDP"}""", """{"gossip.dev/port-ranges":"10000-20000/udp,10000-10010/tcp"}""");
        Publish("taken", """{"port":15000,"protocol":"UDP"}""");
        Publish("with-ssh", """{"port":10}""", """{"gossip.dev/port-ranges":"10-30/tcp"}""");
        Assert.Equal(["media"], LoadBalancers.Judge(cluster.View).Where(one => one.Value == "").Select(one => one.Key.Name));
        Assert.Equal(10_000, At(20_000).At.Length);
        Assert.Equal([20_000, 20_000], At(20_000).TargetsOf(20_000).Select(pod => (int)pod.Port));
    }

    [Fact]
    public void The_node_queries_a_pods_own_servers_only_outside_the_cluster_and_without_egress_rules()
    {
        Assert.Equal(["192.0.2.53", "192.0.2.53"], Plan.DockerPeers.Select(peer => peer.Servers));
        cluster.Create(
            new ObjectName("NetworkPolicy", "default", "closed"), Field("spec.podSelector", "{}"),
            Field("spec.policyTypes", """["Egress"]"""));
        Assert.Equal("", Plan.DockerPeers[0].Servers);
    }

    [Fact]
    public void An_ingress_policy_guards_a_free_port_like_a_host_port()
    {
        cluster.Create("game", 1, """{"spec":{"containers":[{"name":"game","image":"game"}]}}""");
        var address = $"{Plan.Ranges.Pods[3]}";
        var game = cluster.Wanted.Single(slot => slot.Workload.Name == "game");
        cluster.Admit(game, "n0", status: status => status with { Ip = address, Ports = [new("game", 20_001, PortProtocol.Udp)] });

        cluster.Create(new ObjectName("NetworkPolicy", "default", "closed"), Field("spec.podSelector", "{}"));

        Assert.Equal([8001, 8002, 20_001], Plan.HostPorts.Select(port => (int)port.Port).Order());
    }
}
