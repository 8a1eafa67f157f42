using System.Text;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Tests.Network;

/// <summary>The node is at 192.0.2.1, and serves Ingresses. The namespace bank has port 25 of 203.0.113.9, and 5432 of the nodes.</summary>
public class ExternalAddressTests
{
    static readonly NodeCard Card = new(
        "n0", NodeAddress.V4(0xC000_0201, 7373), Labels.Of((LoadBalancers.IngressLabel, "true")), [], Resources.Zero, [],
        "https://192.0.2.1:6443");

    static readonly NodeView Node =
        new(new Member(Card, default, MemberState.Alive, default, Capacity.Unknown), Labels.Empty, [], false, null, 1);

    static readonly ObjectView[] Bank =
    [
        Service(1, "bank", 25, "spec.externalIPs", """["203.0.113.9"]"""), Service(2, "bank", 5432, "spec.type", "\"LoadBalancer\""),
    ];

    static ObjectView Service(int age, string @namespace, int port, string field, string json) => new(
        new Uid(1, (ulong)age), new ObjectName("Service", @namespace, $"s{age}"), "v1", Stamp.At(new WallTime(age)), 1, 1, null, false,
        [new(field, Encoding.UTF8.GetBytes(json)), new("spec.ports", Encoding.UTF8.GetBytes($$"""[{"port":{{port}}}]"""))]);

    static ClusterView View(ObjectView[] objects) => new(1, default, Card.Id, [Node], [.. objects], [], [], []);

    static bool Gets(NetworkPlanner planner, ObjectView[] objects) =>
        planner.Plan(View(objects)).Balancers.Any(balancer => balancer.Name.StartsWith("a-shop/", StringComparison.Ordinal));

    [Theory]
    [InlineData("10.96.0.10", 53, false), InlineData("10.96.7.7", 80, false), InlineData("127.0.0.1", 8080, false)]
    [InlineData("169.254.1.1", 80, false), InlineData("203.0.113.9", 25, false), InlineData("192.0.2.1", 5432, false)]
    [InlineData("192.0.2.1", 22, false), InlineData("192.0.2.1", 6443, false), InlineData("192.0.2.1", 7373, false)]
    [InlineData("192.0.2.1", 443, false), InlineData("192.0.2.1", 30080, false)]
    [InlineData("192.0.2.1", 8080, true), InlineData("203.0.113.9", 22, true)]
    public void A_Service_gets_no_address_of_a_node_or_of_an_older_Service(string address, int port, bool gets)
    {
        ObjectView[] objects = [Service(3, "a-shop", port, "spec.externalIPs", $"[\"{address}\"]"), .. Bank];

        Assert.Equal(gets, Gets(new NetworkPlanner(), objects));
    }

    [Fact]
    public void It_gets_the_address_when_the_older_Service_is_deleted()
    {
        var (planner, shop) = (new NetworkPlanner(), Service(3, "a-shop", 25, "spec.externalIPs", """["203.0.113.9"]"""));

        Assert.Equal(["a-shop/s3 at 203.0.113.9:25"], planner.Plan(View([shop, .. Bank])).RejectedAddresses);
        Assert.True(Gets(planner, [shop]));
    }
}
