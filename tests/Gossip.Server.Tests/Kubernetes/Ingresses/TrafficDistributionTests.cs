using System.Text;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>The Ingress runs on n1. Pod i runs on node i: n1 and n2 are in zone a, and n3 is in zone b.</summary>
public sealed class TrafficDistributionTests
{
    static async Task<IngressRig> StartAsync(string? distribution, MemberState second = MemberState.Alive, params string[] annotations)
    {
        static Labels In(string zone) => Labels.Of((BalancerPlanner.ZoneLabel, zone));
        var rig = await IngressRig.StartAsync(new FakeCluster { SpreadsReplicas = true }
            .WithNode("n1", "process", labels: In("a")).WithNode("n2", "process", second, In("a"))
            .WithNode("n3", "process", labels: In("b")));
        await rig.ServeAsync("web", replicas: 3);
        await rig.RouteAsync("/", "web", annotations);
        if (distribution is null) return rig;
        using var patch = new StringContent(
            $$"""{"spec":{"trafficDistribution":"{{distribution}}"} }""", Encoding.UTF8, "application/merge-patch+json");
        using var response = await rig.Served.Http.PatchAsync("/api/v1/namespaces/default/services/web", patch);
        response.EnsureSuccessStatusCode();
        return rig;
    }

    /// <summary>The pods that respond to a dozen requests.</summary>
    static async Task<string> ServersAsync(IngressRig rig)
    {
        SortedSet<string> pods = [];
        for (var i = 0; i < 12; i++) pods.Add((await rig.SendAsync($"/{i}")).Split("\n\n")[1].Split('\n')[0]);
        return string.Join(' ', pods);
    }

    [Theory]
    [InlineData(null, "web-1 web-2 web-3", "web-2 web-3")]
    [InlineData("PreferClose", "web-1 web-2", "web-2")]
    [InlineData("PreferSameZone", "web-1 web-2", "web-2")]
    [InlineData("PreferSameNode", "web-1", "web-2")]
    public async Task Requests_go_to_the_nearest_pods_that_accept_them(string? distribution, string all, string withoutFirst)
    {
        await using var rig = await StartAsync(distribution);

        Assert.Equal(all, await ServersAsync(rig));
        rig.Close(1);
        Assert.Equal(withoutFirst, await ServersAsync(rig));
        rig.Close(2);
        Assert.Equal("web-3", await ServersAsync(rig));
    }

    [Fact]
    public async Task A_far_pod_comes_before_a_near_one_on_a_suspect_node()
    {
        await using var rig = await StartAsync("PreferClose", second: MemberState.Suspect);
        rig.Close(1);

        Assert.Equal("web-3", await ServersAsync(rig));
    }

    [Fact]
    public async Task A_hash_chooses_among_the_nearest_pods()
    {
        await using var rig = await StartAsync("PreferSameNode", annotations: "upstream-hash-by=$request_uri");

        Assert.Equal("web-1", await ServersAsync(rig));
    }
}
