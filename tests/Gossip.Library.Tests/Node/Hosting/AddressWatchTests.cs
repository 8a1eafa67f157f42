using System.Net;

namespace Gossip.Node.Tests.Hosting;

public sealed class AddressWatchTests
{
    /// <summary>The node had 10.0.0.5, beside a public address on the same device. The device wan has the default route.</summary>
    [Theory]
    [InlineData("lan 198.51.100.1, lan 10.0.0.9", false, "10.0.0.9")]
    [InlineData("lan 198.51.100.1, wan 203.0.113.7", false, null)]
    [InlineData("lan 198.51.100.1, wan 203.0.113.7", true, "203.0.113.7")]
    [InlineData("lan 10.0.0.5, lan 10.0.0.9", true, null)]
    public void Only_a_node_on_all_addresses_leaves_its_network(string now, bool followsGateway, string? next) => Assert.Equal(
        next,
        AddressWatch.Successor(IPAddress.Parse("10.0.0.5"), Read("lan 10.0.0.5, lan 198.51.100.1"), Read(now), followsGateway)?.ToString());

    [Theory]
    [InlineData(true, true, false, null)]
    [InlineData(false, true, true, null)]
    [InlineData(false, false, false, null)]
    [InlineData(false, true, false, "10.0.0.50")]
    public void A_single_address_counts_only_if_it_came_alone_with_a_gateway_and_no_other_follows(
        bool cameBeside, bool hasGateway, bool isPatient, string? next)
    {
        var single = new LocalAddress("lan", IPAddress.Parse("10.0.0.50"), hasGateway) { IsSingle = true };
        var before = Read("lan 10.0.0.5");
        if (cameBeside) before.Add(single with { IsAdded = true });

        Assert.Equal(next, AddressWatch.Successor(before[0].Address, before, [single], followsGateway: true, isPatient)?.ToString());
    }

    static List<LocalAddress> Read(string text) =>
        [.. text.Split(", ").Select(one => new LocalAddress(one[..3], IPAddress.Parse(one[4..]), one[..3] == "wan"))];
}
