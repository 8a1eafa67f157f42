using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Microsoft.Extensions.Options;

namespace Gossip.Node.Tests.Hosting;

public sealed class RangeOptionsTests
{
    [Fact]
    public async Task A_joining_node_adopts_the_ranges_and_one_that_names_others_does_not_start()
    {
        await using var cluster = new NodeCluster();
        await cluster.StartAsync("a", options => (options.PodRange, options.ServiceRange) = ("10.200.0.0/16", "10.201.0.0/24"));
        var view = await NodeCluster.UntilAsync(await cluster.StartAsync("b"), view => RangesRecord.Of(view) is not null);
        Assert.Equal("10.201.0.10", RangesRecord.RangesOf(view).Resolver.ToString());

        var error = await Assert.ThrowsAsync<GossipStartException>(
            () => cluster.StartAsync("c", options => options.PodRange = "10.202.0.0/16"));

        Assert.Equal(nameof(GossipOptions.PodRange), error.Option);
        Assert.Contains("differs from the cluster's range 10.200.0.0/16", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.200.0.1/16", null, "zero host bits")]
    [InlineData("fd00::/64", null, "not an IPv4 range")]
    [InlineData("10.200.0.0/24", null, "from /8 to /22")]
    [InlineData("127.0.0.0/16", null, "reserved")]
    [InlineData("10.0.0.0/8", null, "overlaps the Service range")]
    [InlineData(null, "10.201.0.0/25", "from /12 to /24")]
    public async Task A_bad_range_is_rejected(string? pods, string? services, string reason)
    {
        await using var cluster = new NodeCluster();
        var error = await Assert.ThrowsAsync<OptionsValidationException>(
            () => cluster.StartAsync("a", options => (options.PodRange, options.ServiceRange) = (pods, services)));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("100.64.0.0/10", "10.48.0.0/12")]
    [InlineData("10.50.1.0/24", "10.208.0.0/12")]
    [InlineData("10.0.0.0/8", "172.24.0.0/13")]
    public void The_default_pod_range_avoids_the_routes_of_the_machine(string route, string pods) =>
        Assert.Equal(pods, ClusterRanges.Choose(null, null, [Ipv4Range.TryParse(route)!.Value]).Pods.ToString());
}
