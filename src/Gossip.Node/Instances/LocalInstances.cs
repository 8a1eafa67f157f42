using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;

namespace Gossip.Node.Instances;

/// <summary>The runs on this host that are ready for requests. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Runs and requests may use the token after the node's end.")]
sealed class LocalInstances(FeatureContext context) : IHostFeature
{
    /// <summary>New requests wait during a drain, and fail after 60 s.</summary>
    static readonly TimeSpan MaxDrain = TimeSpan.FromSeconds(30);

    readonly ConcurrentDictionary<InstanceId, InstanceRun> ready = [];
    readonly CancellationTokenSource hurry = new(Timeout.InfiniteTimeSpan, context.App.Time);

    public bool IsEmpty => ready.IsEmpty;

    public TimeSpan Now => context.App.Time.GetElapsedTime(0);

    /// <summary>Cancelled when the host's shutdown has no more time for requests.</summary>
    public CancellationToken OutOfTime => hurry.Token;

    public InstanceRun Create(InstanceId id, SlotKey slot, InstanceOptions options) =>
        new(id, slot, options.StopWithin / 2 < MaxDrain ? options.StopWithin / 2 : MaxDrain, context, hurry.Token);

    public void Open(InstanceRun run, InstanceContext instance, CancellationToken stop)
    {
        lock (run)
            if (run.TryOpen(instance, stop)) ready[run.Id] = run;
    }

    public void End(InstanceRun run)
    {
        lock (run) run.End();
        ready.TryRemove(KeyValuePair.Create(run.Id, run));
    }

    public InstanceRun? Find(InstanceId id) => ready.TryGetValue(id, out var run) ? run : null;

    public bool DrainsOtherThan(InstanceId id) => ready.Any(run => run.Value.IsDraining && run.Key != id);

    public void BeginStop() => hurry.CancelAfter(context.Shutdown.Requests);

    public async Task StopAsync(CancellationToken timeout)
    {
        using var link = timeout.Register(hurry.Cancel);
        await Task.WhenAll(ready.Values.Select(run => run.DrainAsync())).ConfigureAwait(false);
    }

    public void OnLoopEnded() => context.App.Cancel(hurry);
}
