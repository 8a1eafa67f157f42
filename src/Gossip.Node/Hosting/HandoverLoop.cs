using Gossip.Core.Requests;
using Gossip.Core.Shutdown;
using Gossip.Node.Loop;

namespace Gossip.Node;

/// <summary>Keeps a stopping host alive while it has data that no staying host has, and reports what it leaves behind.</summary>
sealed class HandoverLoop
{
    sealed record Wait(ShutdownStep.HandOverData Step, CancellationToken Hurry);

    readonly NodeLoop loop;
    readonly GossipOptions options;
    readonly HostApp app;
    readonly string? directory; // Null if the data directory is temporary.
    readonly HandoverLog log;
    readonly TaskCompletionSource<Wait> begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Task<DataLeft?[]> lastCounts;

    /// <summary>Starts at the announcement, because the process may be killed before the plan gets to its data.</summary>
    public HandoverLoop(NodeLoop loop, GossipOptions options, HostApp app, string? directory)
    {
        this.directory = directory;
        this.loop = loop;
        this.options = options;
        this.app = app;
        log = new HandoverLog(app.Logger, directory);
        lastCounts = Task.WhenAll(IDataHandover.All.Select(FollowAsync));
    }

    /// <summary>Hosts that stay have all of this one's data.</summary>
    public bool IsComplete { get; private set; }

    /// <param name="hurry">The host's shutdown timeout.</param>
    public async Task FinishAsync(ShutdownStep.HandOverData step, CancellationToken hurry)
    {
        begun.SetResult(new Wait(step, hurry));
        var counts = await lastCounts.ConfigureAwait(false);
        IsComplete = Array.TrueForAll(counts, left => left is { OnlyHere: 0 });
        var isLoss = counts.Any(left => left?.IsLoss(hasDataDirectory: directory is not null) == true);
        if (!isLoss || options.IsStandIn) return;
        if (app.Sandbox is not null) return; // The hosts of a test cluster share the test's process.
        if (Environment.ExitCode == 0 && await IsClusteredAsync().ConfigureAwait(false)) Environment.ExitCode = 1;
    }

    /// <returns>Null if the node has failed, which is reported elsewhere.</returns>
    async Task<DataLeft?> FollowAsync(IDataHandover data)
    {
        var watch = new HandoverWatch(data, app.Now.Monotonic);
        var hurry = CancellationToken.None;
        Task? finish = null;
        while (true)
        {
            var wake = watch.IsWaiting ? finish : begun.Task;
            var pause = wake?.WaitAsync(watch.Interval, app.Time, hurry) ?? Task.Delay(watch.Interval, app.Time, hurry);
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!watch.IsWaiting && begun.Task.IsCompleted)
            {
                var wait = await begun.Task.ConfigureAwait(false);
                hurry = wait.Hurry;
                watch.BeginWait(wait.Step);
                if (data.Finish is { } request) finish = loop.AskAsync(request, CancellationToken.None);
            }

            // Read first: a count from before the end would report a loss that did not happen.
            var isFinished = finish is { IsCompleted: true };
            var reply = await loop.AskAsync(data.Count, CancellationToken.None).ConfigureAwait(false);
            if (data.Read(reply) is not { } left) return null;

            var verdict = watch.OnCount(left, isFinished, app.Now.Monotonic);
            if (verdict == HandoverVerdict.Over || hurry.IsCancellationRequested)
            {
                log.Report(left);
                return left;
            }
            if (verdict == HandoverVerdict.Warn) log.Warn(left);
        }
    }

    /// <summary>A host that runs alone on purpose, such as a tool or a developer's app, never had anywhere to put its data.</summary>
    async Task<bool> IsClusteredAsync() => options is { HasSeeds: true } or { ExpectedHosts: > 0 }
        || await loop.AskAsync(Look.WithoutPods, CancellationToken.None).ConfigureAwait(false) is Seen { View.Nodes.Length: > 1 };
}
