using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tests.Tables;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

public class ServiceBookTests
{
    readonly TestCluster cluster = new();

    static ObjectName Service(string name) => new("Service", "default", name);

    ServiceSpec Spec(string name) => cluster.Services.All[Service(name)];

    [Fact]
    public void A_service_gets_an_address_and_node_ports_and_keeps_them_through_edits_that_leave_them_out()
    {
        var ports = Field("spec.ports", """[{"port":80,"x":"kept"},{"port":443}]""");
        var made = cluster.Create(Service("web"), Field("spec.type", "\"NodePort\""), ports);
        var first = Spec("web");
        Assert.True(AddressPlan.Services.Contains(first.Address!.Value));
        Assert.All(first.Ports, port => Assert.InRange(port.NodePort, 30000, 32767));
        Assert.Equal(2, first.Ports.Select(port => port.NodePort).Distinct().Count());
        Assert.Contains("kept", System.Text.Encoding.UTF8.GetString(made["spec.ports"]!.Value.Span), StringComparison.Ordinal);

        Assert.IsType<ObjectStored>(cluster.Do(new ReplaceObject(Service("web"), 0, [Field("spec.type", "\"NodePort\""), ports])));
        Assert.Equal((first.Address, first.Ports[0], first.Ports[1]), (Spec("web").Address, Spec("web").Ports[0], Spec("web").Ports[1]));
    }

    [Fact]
    public void What_another_service_has_is_refused_with_its_name()
    {
        cluster.Create(Service("web"), Field("spec.clusterIP", "\"10.96.5.5\""));
        foreach (var (address, why) in ((string, string)[])[
            ("10.96.5.5", "belongs to Service/default/web"), ("10.97.0.1", "is not in 10.96.0.0/16"),
            ("10.96.0.10", "is reserved for the cluster")])
        {
            var refused = Assert.IsType<Refused>(
                cluster.Do(new CreateObject(Service("other"), "v1", [Field("spec.clusterIP", $"\"{address}\"")])));
            Assert.Contains(why, refused.Message, StringComparison.Ordinal);
            Assert.Equal("spec.clusterIP", refused.Field);
        }
    }

    [Theory, InlineData("spec.clusterIP", "\"None\""), InlineData("spec.type", "\"ExternalName\"")]
    public void Headless_services_and_aliases_have_no_address(string field, string json)
    {
        cluster.Create(Service("web"), Field(field, json));
        Assert.Null(Spec("web").Address);
    }

    [Fact]
    public void Variables_are_those_that_Kubernetes_gives()
    {
        cluster.Create(
            Service("redis-master"), Field("spec.clusterIP", "\"10.96.5.5\""), Field("spec.ports", """[{"port":6379,"name":"re-dis"}]"""));
        cluster.Create(new ObjectName("Service", "other", "unseen"), Field("spec.ports", """[{"port":1}]"""));
        var terms = new NetworkTerms(Ipv4Range.TryParse("127.96.0.0/16")!.Value, null);
        Assert.Equal(
            "REDIS_MASTER_SERVICE_HOST=127.96.5.5 REDIS_MASTER_SERVICE_PORT=6379 REDIS_MASTER_SERVICE_PORT_RE_DIS=6379 "
            + "REDIS_MASTER_PORT=tcp://127.96.5.5:6379 REDIS_MASTER_PORT_6379_TCP=tcp://127.96.5.5:6379 "
            + "REDIS_MASTER_PORT_6379_TCP_PROTO=tcp REDIS_MASTER_PORT_6379_TCP_PORT=6379 REDIS_MASTER_PORT_6379_TCP_ADDR=127.96.5.5",
            string.Join(' ', ServiceVariables.Of(cluster.Services, "default", terms).Select(pair => $"{pair.Key}={pair.Value}")));
    }

    [Fact]
    public void Of_two_claims_of_one_port_the_older_counts_though_it_arrives_later()
    {
        var (claims, moved) = (new ClaimBook<int>(), new HashSet<ObjectName>());
        claims.Put(Service("a-young"), new Stamp(2), [30000], moved);
        claims.Put(Service("old"), new Stamp(1), [30000], moved);
        Assert.Equal(Service("old"), claims.HolderOf(30000));
    }
}
