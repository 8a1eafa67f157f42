using System.Diagnostics;
using Gossip.Core.Membership;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Tests.Hosting;

/// <summary>A host's stop ends, within its grace; and nobody starts a copy before the one here has ended.</summary>
public sealed class StopTests : IDisposable
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60), FarOff = TimeSpan.FromMinutes(10);

    readonly string folder = Directory.CreateTempSubdirectory("gossip-stop-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Code_that_ignores_its_token_is_given_up_within_the_grace()
    {
        await using var cluster = new NodeCluster();
        using var never = new ManualResetEventSlim();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var node = await cluster.StartAsync("a", options =>
        {
            options.LeaveWithin = TimeSpan.FromSeconds(3);
            options.AddWorkload("deaf", 1, (_, _) =>
            {
                begun.SetResult();
                never.Wait(CancellationToken.None);
                return Task.CompletedTask;
            });
        });
        await begun.Task.WaitAsync(TimeSpan.FromSeconds(60));
        var watch = Stopwatch.StartNew();
        await node.StopAsync(default).WaitAsync(Patience);
        Assert.True(watch.Elapsed > TimeSpan.FromSeconds(2), $"the code was given {watch.Elapsed.TotalSeconds:0.0} s of its three");
        Assert.Contains(cluster.Log.Lines, line =>
            line is { Category: "Gossip.Workload.deaf", Level: LogLevel.Error }
                && line.Text.Contains("abandoning it", StringComparison.Ordinal));
        never.Set();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_next_run_starts_after_the_clean_up_and_then_at_once(bool hasFolder)
    {
        await using var cluster = new NodeCluster();
        var copies = new Copies();
        var cleanUp = TimeSpan.FromSeconds(2);
        void Configure(GossipOptions options)
        {
            // Neither the end of the stop's time nor that of a dead node's grace can be what hands over.
            options.LeaveWithin = FarOff;
            options.Timings = NodeTimings.Local with { LossGrace = FarOff };
            options.AddWorkload("mailer", 2, (context, stop) => copies.RunAsync(context, stop, cleanUp));
        }
        var a = await cluster.StartAsync("a", options =>
        {
            if (hasFolder) options.DataFolder = folder;
            Configure(options);
        });
        await cluster.StartAsync("b", Configure);
        await copies.UntilAsync(now => now.ByNode.Count == 2 && now.Count == 2);
        var stopping = a.StopAsync(default);
        await copies.UntilAsync(now => now.ByNode.GetValueOrDefault("b") == 2);
        Assert.Equal(0, copies.Overlaps);
        await stopping;
        Assert.DoesNotContain("a", copies.ByNode.Keys);
    }

    [Fact]
    public async Task A_host_alone_stops_as_soon_as_its_code_has_ended()
    {
        await using var cluster = new NodeCluster();
        var copies = new Copies();
        var node = await cluster.StartAsync("a", options =>
        {
            options.LeaveWithin = FarOff;
            options.AddWorkload("mailer", 3, copies.RunAsync);
        });
        await copies.UntilAsync(now => now.Count == 3);
        await node.StopAsync(default).WaitAsync(Patience);
        Assert.Equal(0, copies.Count);
    }

    [Fact]
    public async Task A_second_stop_waits_for_the_first()
    {
        await using var cluster = new NodeCluster();
        var cleanUp = new TaskCompletionSource();
        var node = await StartSingletonAsync(cluster, cleanUp.Task);

        var first = node.StopAsync(default);
        var second = node.StopAsync(default);

        Assert.False(second.IsCompleted);
        cleanUp.SetResult();
        await second.WaitAsync(Patience);
        Assert.Null(node.Current);
        await first;
    }

    [Fact]
    public async Task Disposing_cuts_a_stop_short_and_waits_for_it()
    {
        await using var cluster = new NodeCluster();
        var node = await StartSingletonAsync(cluster, new TaskCompletionSource().Task);

        var stopping = node.StopAsync(default);
        await node.DisposeAsync().AsTask().WaitAsync(Patience);

        Assert.Null(node.Current);
        await stopping;
    }

    static async Task<GossipNode> StartSingletonAsync(NodeCluster cluster, Task work)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var node = await cluster.StartAsync("a", options =>
        {
            options.LeaveWithin = FarOff;
            options.AddSingleton("slow", (_, _) =>
            {
                begun.TrySetResult();
                return work;
            });
        });
        await begun.Task.WaitAsync(Patience);
        return node;
    }
}
