using Gossip.Core.Membership;
using Gossip.Core.View;
using Gossip.Fixtures;
using Gossip.Node.Workloads;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Two host apps start on the data directories that they wrote with ee97c85.</summary>
public sealed class UpgradedHostTests
{
    [Fact]
    public async Task The_pods_of_the_host_that_returns_last_wait_for_it_and_the_workload_then_follows_the_code()
    {
        using DataFixture first = new("format-1/host"), second = new("format-1/host-peer");
        await using var cluster = new NodeCluster();
        var copies = new Copies();
        Task<GossipNode> StartAsync(string name, DataFixture? data, int replicas) => cluster.StartAsync(name, options =>
        {
            (options.DataFolder, options.Keyring) = (data?.Folder, DataFixture.Keyring);
            // Without the grace of an expected node, the peer's pods would be replaced before the workload is claimed.
            options.Timings = NodeTimings.Lan with
            {
                SyncWait = TimeSpan.FromMilliseconds(100),
                LossGrace = TimeSpan.Zero,
                AwayGrace = TimeSpan.FromMinutes(5),
            };
            options.AddWorkload("mailer", replicas, copies.RunAsync);
        });

        var node = await StartAsync(DataFixture.NodeName, first, replicas: 2);
        var stored = await node.LookAsync();
        await NodeCluster.UntilAsync(
            node, view => view.Nodes[0].Member.Capacity.Unready.Contains("its own pods", StringComparison.Ordinal));

        await StartAsync("newcomer", data: null, replicas: 2);
        await NodeCluster.UntilAsync(node, view => Declaration.Read(Mailer(view)) is not null);
        Assert.Equal(0, copies.Count);

        await StartAsync("peer", second, replicas: 2);
        await copies.UntilAsync(now => now.ByNode.GetValueOrDefault("peer") == 2);
        var claimed = await node.LookAsync();
        Assert.Equal(Mailer(stored).Uid, Mailer(claimed).Uid);
        Assert.Equal(stored.Pods.Select(pod => pod.Standing!.Uid), claimed.Pods.Select(pod => pod.Standing!.Uid));
        Assert.Equal(Mailer(stored)["spec.template"]!.Value.ToArray(), Mailer(claimed)["spec.template"]!.Value.ToArray());

        await StartAsync("later", data: null, replicas: 3);
        await NodeCluster.UntilAsync(node, view => Mailer(view)["spec.replicas"]!.Value.Span.SequenceEqual("3"u8));
    }

    static ObjectView Mailer(ClusterView view) => view.Objects.Single(stored => stored.Name == Declaration.NameOf("mailer"));
}
