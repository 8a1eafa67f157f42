using System.Globalization;
using Gossip.Core.Primitives;
using Workload = Gossip.EndToEnd.Compatibility.LoggingWorkloads.Workload;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Three nodes go from the last release to this build and back, one at a time, while they auction the pods of rollouts.</summary>
/// <remarks>It runs alone, because a starved node is declared dead, and its pods rightly start again.</remarks>
[SystemTest]
[Collection(nameof(UpgradeDuringRolloutTests))]
[Costly("RollingUpgradeTests, UpgradedPodTests")]
public sealed class UpgradeDuringRolloutTests : IAsyncDisposable
{
    const int Nodes = 3, MaxMixedRollouts = 12;

    static readonly Workload[] Unchanged = [new("red", "unchanged", Nodes, IsOnePerNode: true)];

    static readonly Workload[] Rolling =
    [
        .. Enumerable.Range(1, Nodes).Select(node => new Workload(NamespaceAuctionedBy(node), "web", 6)),
        new("green", "apart", Nodes, IsOnePerNode: true), new("yellow", "apart", Nodes, IsOnePerNode: true),
        new("blue", "gang", Nodes, IsOnePerNode: true, IsGang: true),
    ];

    string release = "";
    LocalCluster cluster = null!;
    LoggingWorkloads workloads = null!;
    int version;

    async Task StartAsync()
    {
        release = await Releases.DirectoryAsync(Releases.Latest);
        cluster = await LocalCluster.StartAsync(Nodes, _ => ["--oci", "off", "--process-isolation", "none"], release: release);
        workloads = new LoggingWorkloads(Path.Combine(cluster.Folder, "starts"));
    }

    public ValueTask DisposeAsync() => cluster?.DisposeAsync() ?? default;

    [Fact]
    public async Task No_pod_runs_twice_or_restarts_on_the_way_up_or_back()
    {
        await StartAsync();
        await workloads.CreateAsync(cluster[0], [.. Unchanged, .. Rolling]);
        await workloads.UntilRunningAsync([.. Unchanged, .. Rolling], version);
        var unchanged = RunningUnchanged();

        foreach (var target in (string?[])[null, release])
            for (var node = 0; node < Nodes; node++)
            {
                await RestartDuringRolloutAsync(node, target);
                if (node < Nodes - 1) await RollOutUntilBothReleasesHaveAuctionedAsync();
                else await RollOutAsync(through: cluster[node]);
                Assert.Equal(unchanged, RunningUnchanged());
            }

        Assert.Equal(Unchanged.Sum(Replicas) + (version + 1) * Rolling.Sum(Replicas), workloads.Starts().Length);

        static int Replicas(Workload workload) => workload.Replicas;
    }

    /// <summary>The rollouts begin while the node shuts down. Those with a pod on each node cannot end before it is back.</summary>
    async Task RestartDuringRolloutAsync(int node, string? target)
    {
        await Task.WhenAll(workloads.UpdateAsync(cluster[(node + 1) % Nodes], Rolling, ++version), cluster[node].StopAsync());
        await cluster.RestartAsync(node, setup => setup with { Release = target });
        await UntilRolledOutAsync();
        await cluster.UntilAllAreAliveAsync();
        Assert.Equal(target is null, await RunsThisBuildAsync(cluster[node]));
    }

    /// <summary>
    /// The ring decides who auctions a workload. If every workload has pods on both releases, each auctioneer has had bidders of both.
    /// </summary>
    async Task RollOutUntilBothReleasesHaveAuctionedAsync()
    {
        HashSet<string?> auctioneers = [];
        for (var rollout = 0; auctioneers.Count < 2; rollout++)
        {
            Assert.True(rollout < MaxMixedRollouts, "one release never ran an auction with winners of both");
            var before = await Task.WhenAll(cluster.Nodes.Select(AuctionsAsync));
            await RollOutAsync(through: cluster[rollout % Nodes]);
            var after = await Task.WhenAll(cluster.Nodes.Select(AuctionsAsync));
            var winners = workloads.Running().ToLookup(
                start => start.Workload, start => cluster.Nodes.Single(node => node.Name == start.Node).Setup.Release);
            if (winners.Any(releases => releases.Distinct().Count() < 2)) continue;
            auctioneers.UnionWith(cluster.Nodes.Where((_, node) => after[node] > before[node]).Select(node => node.Setup.Release));
        }
    }

    /// <summary>A namespace has one auctioneer: the next node on the ring. So each node needs a namespace.</summary>
    static string NamespaceAuctionedBy(int node)
    {
        return Enumerable.Range(0, 100_000).Select(number => $"shop-{number}").First(name => AuctioneerOf(name) == node);

        static int AuctioneerOf(string name) =>
            Enumerable.Range(1, Nodes).MinBy(number => unchecked(NodeId.Of($"node-{number}").Value - StableHash.Of(name)));
    }

    async Task RollOutAsync(NodeProcess through)
    {
        await workloads.UpdateAsync(through, Rolling, ++version);
        await UntilRolledOutAsync();
    }

    async Task UntilRolledOutAsync()
    {
        await workloads.UntilRunningAsync(Rolling, version);

        // A second start of a name is a restart, or a second copy.
        var repeated = workloads.Starts().GroupBy(start => start.Pod).Where(starts => starts.Count() > 1).SelectMany(starts => starts);
        Assert.Equal("", string.Join('\n', repeated));
        foreach (var workload in Rolling.Where(workload => workload.IsOnePerNode))
            Assert.Distinct(workloads.Running().Where(start => start.Workload == workload.Key).Select(start => start.Node));
    }

    LoggingWorkloads.Start[] RunningUnchanged() => [.. workloads.Running().Where(start => start.Workload == Unchanged[0].Key)];

    static async Task<bool> RunsThisBuildAsync(NodeProcess node) => (await node.Api.GetStringAsync("metrics"))
        .Contains($"gossip_build_info{{version=\"{Core.Upgrades.Releases.Current}\"", StringComparison.Ordinal);

    static async Task<double> AuctionsAsync(NodeProcess node) => (await node.Api.GetStringAsync("metrics")).Split('\n')
        .Where(line => line.StartsWith("gossip_auction_duration_seconds_count", StringComparison.Ordinal))
        .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
}

[CollectionDefinition(nameof(UpgradeDuringRolloutTests), DisableParallelization = true)]
public sealed class UpgradeRunsAlone;
