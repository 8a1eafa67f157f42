using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

/// <summary>A headless Service with an address for all ports. Pod i has the address 127.0.0.(i + 1).</summary>
public class StableAddressTests
{
    const string Stable = """{"gossip.dev/stable-ip":"true","gossip.dev/dns-aliases":"my_web"}""";

    static readonly ObjectName Web = new("Service", "default", "web");

    readonly TestCluster cluster = new();
    readonly NetworkPlanner planner = new();

    NetworkPlan Plan => planner.Plan(cluster.View);

    string Backends => string.Join(' ', Assert.Single(Plan.Balancers).To.Select(one => one.Address.Value & 255));

    static ObjectField[] Headless(string annotations) =>
    [
        Field("spec.clusterIP", "\"None\""), Field("spec.selector", """{"app":"hello"}"""),
        Field("spec.publishNotReadyAddresses", "true"), Field("metadata.annotations", annotations),
    ];

    static string Claiming(object address) => $$"""{"gossip.dev/stable-ip":"true","gossip.dev/assigned-ip":"{{address}}"}""";

    string Resolve(string name) => string.Join(' ', new NameTable(Plan.Names).Find($"{name}.default.svc.cluster.local")!.Addresses);

    void Replace(string annotations) => Assert.IsType<ObjectStored>(cluster.Do(new ReplaceObject(Web, 0, [.. Headless(annotations)])));

    [Fact]
    public void A_headless_service_gets_an_address_in_place_and_keeps_it_through_writes_and_new_pods()
    {
        cluster.Create("hello", 2);
        var first = cluster.Admit(cluster.Wanted[0], "n0");
        cluster.Create(Web, Headless("{}"));
        Assert.Equal("127.0.0.1", Resolve("web"));

        Replace(Stable);
        var address = Assert.Single(Assert.Single(Plan.Balancers).At);
        Assert.Equal(0, address.Port);
        cluster.Withdraw(first);
        cluster.Admit(cluster.Wanted[1], "n1");
        Replace(Stable);
        Assert.All(["web", "my_web"], name => Assert.Equal($"{address.Address}", Resolve(name)));
        Assert.Equal("127.0.0.2", Resolve("tasks.web"));
        Assert.Equal([new Backend(Ipv4.TryParse("127.0.0.2")!.Value, 81)], new HostNames(cluster.View, Plan, "default").Find("web", 81)!);

        Replace("{}");
        Assert.Equal("127.0.0.2", Resolve("web"));
    }

    [Fact]
    public void Calls_go_to_healthy_pods_and_without_one_to_the_others()
    {
        cluster.Create("hello", 3);
        var ready = cluster.Admit(cluster.Wanted[0], "n0");
        var ending = cluster.Admit(cluster.Wanted[1], "n1", status: status => status with
        {
            Ready = false,
            Draining = true,
            Containers = [new ContainerState("web", ContainerStage.Running, 0, default, 0, "", "") { Ready = true }],
        });
        var starting = cluster.Admit(cluster.Wanted[2], "n2", ready: false);
        cluster.Create(Web, Headless(Stable));

        Assert.Equal("1", Backends);
        cluster.Withdraw(ready);
        Assert.Equal("2", Backends);
        cluster.Withdraw(ending);
        Assert.Equal("3", Backends);
        cluster.Withdraw(starting);
        Assert.Equal("", Backends);
    }

    [Theory, InlineData("10.96.0.10"), InlineData("10.96.0.1"), InlineData("192.0.2.1"), InlineData("10.96.7.7"), InlineData("none")]
    public void A_service_cannot_claim_an_address_that_is_not_free(string address)
    {
        cluster.Create(new ObjectName("Service", "other", "db"), Field("spec.clusterIP", "\"10.96.7.7\""));
        var given = ServiceSpec.Of(cluster.Create(Web, Headless(Claiming(address)))).StableAddress;
        Assert.NotEqual(address, given.ToString());
        Assert.True(AddressPlan.Services.Contains(given!.Value));
    }

    [Fact]
    public void Another_service_cannot_take_the_address()
    {
        cluster.Create(Web, Headless(Claiming("10.96.7.7")));
        Assert.IsType<Refused>(
            cluster.Do(new CreateObject(new ObjectName("Service", "other", "db"), "v1", [Field("spec.clusterIP", "\"10.96.7.7\"")])));
    }

    [Fact]
    public void An_address_that_an_earlier_release_stored_unchecked_is_not_served()
    {
        var spec = ServiceSpec.Of(cluster.Create(Web, Headless(Stable))) with { StableAddress = Ipv4.TryParse("192.0.2.1") };
        var services = new BalancerPlanner(cluster.View);
        Assert.Empty(services.BalancersOf(Web, spec, [], isAtNodes: false, floating: null, (_, _) => false));
        Assert.Null(services.NameOf(Web, spec, []).StableAddress);
    }
}
