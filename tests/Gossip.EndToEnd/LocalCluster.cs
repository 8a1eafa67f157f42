using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd;

/// <summary>
/// A few real nodes on loopback that know one key, and one folder for all that they write. Disposing it ends every
/// process, hands what the nodes said to the test's output (shown when the test fails), and leaves no file.
/// </summary>
public sealed class LocalCluster : IAsyncDisposable
{
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1); // a bound for what never comes, not a measure
    static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(50), MaxPause = TimeSpan.FromSeconds(1);
    static readonly TimeSpan MinPauseAfterProcess = TimeSpan.FromMilliseconds(500);

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-e2e-");
    readonly List<NodeProcess> everStarted = [];
    readonly NodeProcess[] nodes;

    LocalCluster(int size) => nodes = new NodeProcess[size];

    public IReadOnlyList<NodeProcess> Nodes => nodes;
    public NodeProcess this[int index] => nodes[index];

    /// <summary>A place for the test's own files, which goes with the cluster.</summary>
    public string Folder => folder.FullName;

    /// <summary>
    /// For tests that kill nodes. With the local profile a death is known within two seconds. A node that gets no cpu for that long is
    /// taken for dead, too. Such a test must hold when pods move for that reason.
    /// </summary>
    public static Task<LocalCluster> StartWithQuickFailoverAsync(int size) => StartAsync(size, _ => ["--profile", "local"]);

    /// <summary>Starts nodes with the default timings, and waits until they know each other.</summary>
    /// <param name="more">Further arguments of the node with this index.</param>
    /// <param name="release">The directory of an earlier release to run; null for this build.</param>
    public static async Task<LocalCluster> StartAsync(
        int size, Func<int, IReadOnlyList<string>>? more = null, string? trusts = null, string? release = null)
    {
        var cluster = new LocalCluster(size);
        try
        {
            await cluster.StartNodesAsync(more ?? (_ => []), trusts, release);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Another node, which joins those that are there.</summary>
    public async Task<NodeProcess> JoinAsync(string name)
    {
        var port = FreePorts.Take(1)[0];
        var setup = nodes[0].Setup with { Name = name, Data = Path.Combine(Folder, name), Port = port, Join = nodes[0].Setup.Port };
        Directory.CreateDirectory(setup.Data);
        var node = NodeProcess.Launch(setup);
        everStarted.Add(node);
        await node.UntilReadyAsync();
        return node;
    }

    /// <summary>Starts a killed node again, on its own data folder and port.</summary>
    public async Task RestartAsync(int index, Func<NodeSetup, NodeSetup>? change = null)
    {
        everStarted.Add(nodes[index] = NodeProcess.Launch(change?.Invoke(nodes[index].Setup) ?? nodes[index].Setup));
        await nodes[index].UntilReadyAsync();
    }

    /// <summary>Looks until it holds. What is looked at is another process: nothing here could be awaited instead.</summary>
    /// <param name="what">A sentence that completes "never came true: …".</param>
    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var patience = new CancellationTokenSource(Patience);
        var startsProcesses = TestProcess.WatchForStart();
        Exception? last = null;
        while (true)
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                if (await holds()) return;
                last = null;
            }
            catch (Exception failed) when (failed is HttpRequestException or TaskCanceledException or Machines.CommandFailed)
            {
                last = failed; // a node that is busy, or just gone, or silent for as long as the client waits
            }
            if (patience.IsCancellationRequested) throw new TimeoutException($"never came true: {what}", last);

            // Checks must leave the processors to the nodes, and starting a process such as kubectl is costly.
            var minPause = startsProcesses.Value ? MinPauseAfterProcess : MinPause;
            var pause = Math.Clamp(Stopwatch.GetElapsedTime(began).Ticks, minPause.Ticks, MaxPause.Ticks);
            await Task.Delay(TimeSpan.FromTicks(pause));
        }
    }

    /// <summary>What one node shows, another may not have heard yet. A test that goes on at another node waits for all of them.</summary>
    public Task UntilAtEveryNodeAsync(string what, Func<NodeProcess, Task<bool>> holds) => UntilAsync($"at every node, {what}", async () =>
    {
        foreach (var node in nodes)
            if (!await holds(node)) return false;
        return true;
    });

    public Task UntilAllAreAliveAsync() => UntilAtEveryNodeAsync("all are alive", async node =>
        (await node.GetAsync("gossip/v1/members"))["members"]!.AsArray().Count(one => (string?)one!["state"] == "Alive") == nodes.Length);

    async Task StartNodesAsync(Func<int, IReadOnlyList<string>> more, string? trusts, string? release)
    {
        var keyFile = Path.Combine(Folder, "key");
        await GossipProgram.MakeKeyAsync(keyFile);
        var ports = FreePorts.Take(nodes.Length);
        for (var i = 0; i < nodes.Length; i++)
        {
            var setup = new NodeSetup($"node-{i + 1}", Path.Combine(Folder, $"node-{i + 1}"), keyFile, ports[i], ports[0], more(i));
            Directory.CreateDirectory(setup.Data);
            everStarted.Add(nodes[i] = NodeProcess.Launch(setup with { Trusts = trusts, Profile = "lan", Release = release }));
        }
        await Task.WhenAll(nodes.Select(node => node.UntilReadyAsync()));
        await UntilAllAreAliveAsync();
        await UntilAtEveryNodeAsync("all take pods", async node => NoneIsStarting(await node.GetAsync("gossip/v1/members")));
    }

    /// <summary>A node is a member a moment before it bids, and the others learn both by gossip.</summary>
    public static bool NoneIsStarting(JsonNode members) => !members.ToJsonString().Contains("NotReady: starting", StringComparison.Ordinal);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in everStarted)
            await node.DisposeAsync();
        await ProcessPodRuntime.EndAllAsync(Folder);
        folder.Delete(recursive: true);
    }
}
