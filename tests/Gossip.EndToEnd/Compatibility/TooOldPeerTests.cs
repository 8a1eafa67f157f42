using System.Net.Http.Json;
using Workload = Gossip.EndToEnd.Compatibility.LoggingWorkloads.Workload;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>A cluster of a release before the last reaches this build through the last release, or by a stop of all its nodes.</summary>
[SystemTest]
public sealed class TooOldPeerTests : IAsyncDisposable
{
    const int Nodes = 3;
    const string Maps = "api/v1/namespaces/default/configmaps";

    static readonly Workload[] Web = [new("shop", "web", Nodes)];

    readonly List<string> written = [];
    LocalCluster cluster = null!;
    LoggingWorkloads workloads = null!;

    public ValueTask DisposeAsync() => cluster?.DisposeAsync() ?? default;

    [Fact]
    public async Task A_node_that_skips_the_last_release_does_not_start_and_then_takes_that_way()
    {
        await StartAsync(Releases.TooOld);
        var last = await Releases.DirectoryAsync(Releases.Latest);

        await cluster[0].StopAsync();
        Assert.Matches("node node-[123] .* Gossip 0.5.0.* 0.6.0", await FailToStartAsync(0));
        await RestartAsync(0, last);

        // Its only live peer runs the last release, but lists a node that does not.
        await RestartAsync(1, last);
        await cluster[2].StopAsync();
        await cluster[1].StopAsync();
        Assert.Contains("node node-3 is down and last ran Gossip 0.5.0", await FailToStartAsync(1));
        await Task.WhenAll(RestartAsync(1, last), RestartAsync(2, last));
        await workloads.UntilRunningAsync(Web, version: 0);
        var running = workloads.Running();

        for (var node = 0; node < Nodes; node++) await RestartAsync(node, release: null);

        await AssertNothingIsLostAsync();
        Assert.Equal(running, workloads.Running());
    }

    [Theory, InlineData(Releases.First, "0.1.0"), InlineData(Releases.TooOld, "0.5.0")]
    public async Task Nodes_that_all_stop_start_on_this_build_with_their_pods_and_reject_an_old_newcomer(string commit, string version)
    {
        await StartAsync(commit);
        var old = cluster[0].Setup;

        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(node => RestartAsync(node, release: null)));

        await using var late = NodeProcess.Launch(old with { Name = "late", Data = Path.Combine(cluster.Folder, "late"), Port = 0 });
        await LocalCluster.UntilAsync("the seed names the old node", () =>
            Task.FromResult(cluster[0].Said().Contains($"node late runs Gossip {version}", StringComparison.Ordinal)));

        // One old node does not keep a member from restarting.
        await RestartAsync(1, release: null);
        await AssertNothingIsLostAsync();
        Assert.Equal(Nodes, workloads.Starts().Length);
        foreach (var node in cluster.Nodes) Assert.Equal(Nodes, (await node.GetAsync("gossip/v1/members"))["members"]!.AsArray().Count);
    }

    async Task StartAsync(string commit)
    {
        var release = await Releases.DirectoryAsync(commit);
        string[] flags = commit == Releases.First ? [] : ["--oci", "off"];
        cluster = await LocalCluster.StartAsync(Nodes, _ => ["--process-isolation", "none", .. flags], release: release);
        workloads = new LoggingWorkloads(Path.Combine(cluster.Folder, "starts"));
        await workloads.CreateAsync(cluster[0], Web);
        await workloads.UntilRunningAsync(Web, version: 0);
        await WriteAsync(0);
    }

    async Task<string> FailToStartAsync(int node)
    {
        var attempt = await GossipProgram.RunAsync([.. cluster[node].Setup.Arguments]);
        Assert.Equal(1, attempt.ExitCode);
        return attempt.Error;
    }

    async Task RestartAsync(int node, string? release)
    {
        await cluster[node].StopAsync();
        await cluster.RestartAsync(node, setup => setup with { Release = release });
        await LocalCluster.UntilAsync("it sees all nodes alive", async () => Nodes == (await cluster[node].GetAsync("gossip/v1/members"))
            ["members"]!.AsArray().Count(member => (string?)member!["state"] == "Alive"));
        await WriteAsync(node);
    }

    async Task WriteAsync(int node)
    {
        var name = $"map-{Guid.NewGuid():N}";
        using var response = await cluster[node].Api.PostAsJsonAsync(Maps, new { metadata = new { name } });
        response.EnsureSuccessStatusCode();
        lock (written) written.Add(name);
    }

    async Task AssertNothingIsLostAsync()
    {
        await cluster.UntilAtEveryNodeAsync("every write is there", async node =>
            !written.Except((await node.GetAsync(Maps))["items"]!.AsArray().Select(map => $"{map!["metadata"]!["name"]}")).Any());
        await workloads.UntilRunningAsync(Web, version: 0);
    }
}
