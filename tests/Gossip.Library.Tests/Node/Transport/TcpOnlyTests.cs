using System.Net;
using Gossip.Cli.Demo;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Tests.Hosting;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Tests.Transport;

/// <summary>Real nodes on networks that pass no UDP.</summary>
public sealed class TcpOnlyTests : IAsyncDisposable
{
    readonly NodeCluster cluster = new();
    readonly List<TcpProxy> proxies = [];

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        foreach (var proxy in proxies) proxy.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_become_voters_and_see_a_peer_leave(bool rejectsUdp)
    {
        var first = await StartBehindProxyAsync("a", rejectsUdp);
        var second = await StartBehindProxyAsync("b", rejectsUdp);
        await StartBehindProxyAsync("c", rejectsUdp);

        await NodeCluster.UntilAsync(second, view => view.Voters?.Ids.Length == 3
            && view.Nodes.All(node => node.Member is { State: MemberState.Alive, DownPaths: LinkPaths.None }));
        await cluster.StopAsync("c");

        await NodeCluster.UntilAsync(first, view => view.Nodes.Any(node => node.Member is { Name: "c", State: MemberState.Left }));
    }

    [Fact]
    public async Task A_node_joins_through_a_load_balancer_that_first_hands_it_its_own_connections()
    {
        var member = await cluster.StartAsync("a");
        var own = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        var connections = 0;
        proxies.Add(new TcpProxy(() => ++connections <= 3 ? own.ToNodeAddress() : member.Address));

        var newcomer = await cluster.StartAsync("b", options =>
        {
            options.Port = own.Port;
            options.Seeds[0] = proxies[0].EndPoint.ToString();
        });

        await NodeCluster.UntilAsync(newcomer, view => view.Nodes.Count(node => node.Member.IsLive) == 2);
        Assert.DoesNotContain(cluster.Log.Lines, line => line.Level == LogLevel.Warning && line.Text.Contains("dropped a message"));
    }

    Task<GossipNode> StartBehindProxyAsync(string name, bool rejectsUdp)
    {
        var own = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        var proxy = new TcpProxy(() => own.ToNodeAddress(), rejectsUdp);
        proxies.Add(proxy);
        return cluster.StartAsync(name, options =>
        {
            options.Port = own.Port;
            options.Advertise = proxy.EndPoint.ToString();
        });
    }
}
