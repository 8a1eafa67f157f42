using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Calls;

/// <summary>Node a calls a slow replica on node b. Then b's event loop ends, but its machine still accepts connections.</summary>
public sealed class DiscoveryHandlerTests
{
    readonly TaskCompletionSource<HttpResponseMessage> response = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_slow_request_to_a_container_outlives_the_process_of_its_node()
    {
        await using var cluster = await StartAsync();
        var toContainer = PostAsync(cluster["a"], outlivesNode: true);
        var toProcess = PostAsync(cluster["a"], outlivesNode: false);

        await KillAsync(cluster);
        await Assert.ThrowsAsync<HttpRequestException>(() => toProcess.WaitAsync(TestTimeout.Hang));
        await Task.WhenAny(toContainer, Task.Delay(TimeSpan.FromSeconds(1))); // The handler checks four times meanwhile.
        response.SetResult(new HttpResponseMessage(HttpStatusCode.OK));

        using var received = await toContainer.WaitAsync(TestTimeout.Hang);
        Assert.True(received.IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_request_that_begins_just_after_the_death_of_its_host_fails_too()
    {
        await using var cluster = await StartAsync();
        await KillAsync(cluster);

        // Nothing may publish another member list, as in a quiet cluster.
        var node = cluster["a"].Current!;
        await node.StopBackgroundAsync();
        node.Traffic.Publish(await cluster["a"].LookAsync(), plan: null);

        await Assert.ThrowsAsync<HttpRequestException>(() => PostAsync(cluster["a"], outlivesNode: false).WaitAsync(TestTimeout.Hang));
    }

    static async Task<NodeCluster> StartAsync()
    {
        var cluster = new NodeCluster();
        await cluster.StartAsync("a");
        await cluster.StartAsync("b");
        await NodeCluster.UntilAsync(cluster["a"], view => view.Nodes.Count(node => node.Member.IsLive) == 2);
        return cluster;
    }

    static async Task KillAsync(NodeCluster cluster)
    {
        cluster["b"].Current!.Loop.Stop();
        await NodeCluster.UntilAsync(cluster["a"], view => view.Nodes.Any(node => node.Member.State == MemberState.Dead));
    }

    async Task<HttpResponseMessage> PostAsync(GossipNode caller, bool outlivesNode)
    {
        var names = new ClusterNames(caller);
        var options = new GossipDiscoveryOptions { ConnectTimeout = TimeSpan.FromMilliseconds(1) };
        using var handler = new DiscoveryHandler(names, options, canProbe: false) { InnerHandler = new SlowReplica(response.Task) };
        var replica = new Destination(new IPEndPoint(IPAddress.Loopback, 1), NodeId.Of("b")) { OutlivesNode = outlivesNode };
        using var call = names.Call(new CallTarget([replica]), "web", 80);
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://web/");
        return await handler.SendAsync(call, request, instance: null, CancellationToken.None);
    }

    sealed class SlowReplica(Task<HttpResponseMessage> response) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            response.WaitAsync(cancellationToken);
    }
}
