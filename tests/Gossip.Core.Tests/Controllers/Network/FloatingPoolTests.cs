using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Tests.Network;

/// <summary>The node is at 192.0.2.1, and serves Ingresses. The pool has 192.0.2.50 and 192.0.2.51.</summary>
public class FloatingPoolTests
{
    static readonly NodeCard Card = new(
        "n0", NodeAddress.V4(0xC000_0201, 7373), Labels.Of((LoadBalancers.IngressLabel, "true")), [], Resources.Zero, [],
        "https://192.0.2.1:6443");

    [Theory]
    [InlineData("10.0.0.5", "10.0.0.5"), InlineData("10.0.0.9, 10.0.0.8-10.0.0.10", "10.0.0.9 10.0.0.8 10.0.0.10")]
    [InlineData("10.0.0.252/30", "10.0.0.252 10.0.0.253 10.0.0.254"), InlineData("10.0.1.0/32", "10.0.1.0")]
    public void Addresses_ranges_and_blocks_are_read_in_order(string text, string expected)
    {
        Assert.Null(FloatingPool.TryParse([text], out var addresses));
        Assert.Equal(expected, string.Join(' ', addresses));
    }

    [Theory]
    [InlineData("fd00::5", "IPv4 only"), InlineData("10.0.0.5/24", "write 10.0.0.5"), InlineData("0.0.0.0/0", "more than 256")]
    [InlineData("10.0.0.9-10.0.0.8", "is not an address"), InlineData("", "is not an address"), InlineData("127.0.0.2", "reserved")]
    [InlineData("10.0.0.0/24,10.0.1.0/24", "at most 256")]
    public void Anything_else_is_rejected_with_the_reason(string text, string reason) =>
        Assert.Contains(reason, FloatingPool.TryParse([text], out _), StringComparison.Ordinal);

    [Fact]
    public void Services_share_an_address_until_their_ports_collide() => Assert.Equal(
        ["192.0.2.50", "192.0.2.50", "192.0.2.51", "PoolExhausted"],
        Verdicts(Service(1, 8080), Service(2, 5432), Service(3, 8080), Service(4, 8080)));

    [Fact]
    public void The_ports_of_the_nodes_are_reserved_at_the_first_address_only() => Assert.Equal(
        ["192.0.2.51", "192.0.2.51", "192.0.2.51", "PortTaken"],
        Verdicts(Service(1, 6443), Service(2, 443), Service(3, 22), Service(4, 30080)));

    [Fact]
    public void A_requested_address_is_given_or_nothing_is() => Assert.Equal(
        ["192.0.2.51", "192.0.2.50", "PortTaken", "NotInPool"],
        Verdicts(Service(1, 8080), Requesting(2, "192.0.2.50"), Requesting(3, "192.0.2.50"), Requesting(4, "192.0.2.99")));

    [Fact]
    public void A_Service_answers_at_the_nodes_too_and_younger_externalIPs_take_no_port_from_it_or_from_the_API()
    {
        const string Pool = """["192.0.2.50"]""";
        var plan = new NetworkPlanner().Plan(View(
            Service(2, 8080, "ClusterIP", "spec.externalIPs", Pool), Service(3, 6443, "ClusterIP", "spec.externalIPs", Pool),
            Service(1, 8080) with { FloatingAddress = Ipv4.TryParse("192.0.2.50") }));

        Assert.Equal(["default/s2 at 192.0.2.50:8080", "default/s3 at 192.0.2.50:6443"], plan.RejectedAddresses);
        var balancer = Assert.Single(plan.Balancers, one => one.Name.StartsWith("default/s", StringComparison.Ordinal));
        Assert.Equal(["", "192.0.2.50"], balancer.At.Select(at => $"{at.Address}"));
    }

    [Fact]
    public void A_Service_that_changes_its_port_to_that_of_older_externalIPs_loses_its_address() => Assert.Equal(
        ["192.0.2.51"],
        Verdicts(
            Service(1, 8080, "ClusterIP", "spec.externalIPs", """["192.0.2.50"]"""),
            Service(2, 8080) with { FloatingAddress = Ipv4.TryParse("192.0.2.50") }));

    [Theory]
    [InlineData("default", 1), InlineData("other", 2)]
    public void Local_Services_with_one_selector_share_an_address_only_within_a_namespace(string space, int addresses)
    {
        var verdicts = Verdicts(Local(1) with { FloatingAddress = Ipv4.TryParse("192.0.2.50") }, Local(2) with
        {
            Name = new ObjectName("Service", space, "s2"),
            FloatingAddress = Ipv4.TryParse("192.0.2.50"),
        });

        Assert.Equal(addresses, verdicts.Distinct().Count());

        static ObjectView Local(int age) => Service(age, 8080 + age, field: "spec.externalTrafficPolicy", json: "\"Local\"");
    }

    static string[] Verdicts(params ObjectView[] services) =>
        [.. FloatingAssignment.Of(View(services)).Services.Values.Select(verdict => verdict.Address?.ToString() ?? verdict.Reason)];

    static ObjectView Requesting(int age, string address) => Service(age, 8080, field: "spec.loadBalancerIP", json: $"\"{address}\"");

    static ObjectView Service(int age, int port, string type = "LoadBalancer", string field = "spec.selector", string json = "{}") => new(
        new Uid(1, (ulong)age), new ObjectName("Service", "default", $"s{age}"), "v1", Stamp.At(new WallTime(age)), 1, 1, null, false,
        [Field(field, json), Field("spec.ports", $$"""[{"port":{{port}}}]"""), Field("spec.type", $"\"{type}\"")]);

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    static ClusterView View(params ObjectView[] services)
    {
        FloatingPool.TryParse(["192.0.2.50/31"], out var addresses);
        var pool = new ObjectView(new Uid(2, 1), FloatingPool.Name, "v1", default, 1, 1, null, false, FloatingPool.Fields(addresses));
        var node = new NodeView(new Member(Card, default, MemberState.Alive, default, Capacity.Unknown), Labels.Empty, [], false, null, 1);
        return new(1, default, Card.Id, [node], [pool, .. services], [], [], []);
    }
}
