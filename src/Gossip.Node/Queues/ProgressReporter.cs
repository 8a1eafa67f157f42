using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Wire;
using Gossip.Node.Features;

namespace Gossip.Node.Queues;

/// <summary>Passes a run's progress to the node. One report is under way at a time, so a handler may report in a tight loop.</summary>
sealed class ProgressReporter(string queue, Dot key, FeatureContext context)
{
    readonly Lock gate = new();
    JobProgress? unsent;
    Task? sending;
    bool hasEnded;

    public void Report(JobProgress progress)
    {
        lock (gate)
        {
            if (hasEnded) return;
            unsent = progress;
            sending ??= context.App.Run(SendAsync);
        }
    }

    /// <summary>Completes when the node has the last report.</summary>
    public Task EndAsync()
    {
        lock (gate)
        {
            hasEnded = true;
            return sending ?? Task.CompletedTask;
        }
    }

    async Task SendAsync()
    {
        while (Take() is { } next)
        {
            var message = Codec.Cut(next.Message ?? "", QueueLimits.KeptErrorBytes);
            var report = new RunReport(key, 0, RunOutcome.Progress, message, default) { Value = next.Percent };
            await context.Loop.AskAsync(new EndRun(queue, report), CancellationToken.None);
        }
    }

    JobProgress? Take()
    {
        lock (gate)
        {
            var next = unsent;
            unsent = null;
            if (next is null) sending = null;
            return next;
        }
    }
}
