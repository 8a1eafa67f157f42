using System.Globalization;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd;

/// <summary>Real nodes that are stopped and continued in a duty cycle, as a machine that is short of CPU would run them.</summary>
[SystemTest]
public sealed class StarvedNodeTests
{
    const int Singles = 4, Replicas = 16;

    static readonly string[] FalseAlarms = ["Dead at", "DiskSlow", "ClockOff", "CutOff"];

    /// <summary>By the shell's builtin: the program <c>kill</c> is not on every system.</summary>
    static Task<string> SignalAsync(string signal, NodeProcess node) =>
        Command.OkAsync("sh", "-c", string.Create(CultureInfo.InvariantCulture, $"kill {signal} {node.ProcessId}"));

    [Fact]
    public async Task Starved_nodes_stay_members_and_every_pod_starts_once()
    {
        await using var cluster = await LocalCluster.StartAsync(4, _ => ["--process-isolation", "none"]); // pods write to one file
        var starts = Path.Combine(cluster.Folder, "starts");
        await File.WriteAllTextAsync(starts, "");
        Task UntilStartedAsync(int count) =>
            LocalCluster.UntilAsync($"{count} pods have started", async () => (await File.ReadAllLinesAsync(starts)).Length >= count);

        // The only replica of a Deployment is the first to be replaced when its node is suspected.
        for (var i = 0; i < Singles; i++) await ApplyAsync(cluster, $"single-{i}", 1, starts);
        await UntilStartedAsync(Singles);

        NodeProcess[] starved = [cluster[2], cluster[3]];
        await Task.WhenAll(starved.Select(BuildUpLoadAsync));
        var starving = Task.WhenAll(StopInTurnsAsync(starved[0], 4, 8, 8), StopInTurnsAsync(starved[1], 3, 6, 8));
        await Task.WhenAll(starving, ApplyAsync(cluster, "burst", Replicas, starts));
        await UntilStartedAsync(Singles + Replicas);
        await cluster.UntilAllAreAliveAsync();

        Assert.All(FalseAlarms, alarm => Assert.All(cluster.Nodes, node => Assert.DoesNotContain(alarm, node.Said())));
        Assert.Equal(Singles + Replicas, (await File.ReadAllLinesAsync(starts)).Length);
    }

    /// <summary>A long gap without warning could not be told from a crash.</summary>
    static async Task BuildUpLoadAsync(NodeProcess node)
    {
        for (var i = 0; i < 10 && !node.Said().Contains("Overloaded", StringComparison.Ordinal); i++) await StopInTurnsAsync(node, 0.7);
        await StopInTurnsAsync(node, 1.5, 2);
    }

    static async Task StopInTurnsAsync(NodeProcess node, params double[] gapSeconds)
    {
        foreach (var gap in gapSeconds)
        {
            await SignalAsync("-STOP", node);
            await Task.Delay(TimeSpan.FromSeconds(gap));
            await SignalAsync("-CONT", node);

            // A response shows that its loop has run, however busy this machine is.
            await node.GetAsync("gossip/v1/members");
            await Task.Delay(TimeSpan.FromSeconds(0.3));
        }
    }

    static async Task ApplyAsync(LocalCluster cluster, string name, int replicas, string starts)
    {
        var manifest = Path.Combine(cluster.Folder, $"{name}.yaml");
        await File.WriteAllTextAsync(manifest, $$$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: {{{name}}} }
            spec:
              replicas: {{{replicas}}}
              selector: {matchLabels: {app: {{{name}}} }}
              template:
                metadata: {labels: {app: {{{name}}} }}
                spec:
                  runtimeClassName: process
                  containers:
                  - name: main
                    command: [sh, -c, 'echo {{{name}}} >> {{{starts}}}; exec sleep 1000']
                    resources: {requests: {cpu: 100m}}
            """);
        var outcome = await GossipProgram.RunAsync("apply", "-f", manifest, "--server", cluster[0].Api.BaseAddress!.ToString());
        Assert.True(outcome.ExitCode == 0, outcome.Error);
    }
}
