using Gossip.Core.Ports;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;
using Gossip.Node.Shards;
using Gossip.Node.Singletons;

namespace Gossip.Node.Features;

/// <summary>The library's features of one running node.</summary>
sealed class HostFeatures
{
    readonly FeatureContext context;
    readonly IHostFeature[] all;

    public HostFeatures(FeatureContext context)
    {
        this.context = context;
        var locks = new LockFeature(context);
        all =
        [
            locks,
            new SingletonFeature(context, locks),
            new ScheduleFeature(context),
            new QueueFeature(context),
            new ShardFeature(context, locks),
        ];
        context.Loop.Signalled = OnEvent;
    }

    public T Get<T>() where T : IHostFeature => (T)Array.Find(all, feature => feature is T)!;

    public void Start(Task loop)
    {
        foreach (var feature in all) feature.Start();
        loop.ContinueWith(_ => OnLoopEnded(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    public void BeginStop()
    {
        foreach (var feature in all) feature.BeginStop();
    }

    /// <summary>A quarter of LeaveWithin is kept for the node to leave. Only items that would be lost may take longer.</summary>
    public async Task StopAsync(CancellationToken hurry)
    {
        using var timeout = new CancellationTokenSource(context.Options.LeaveWithin * 0.75, context.App.Time);
        using var link = hurry.Register(timeout.Cancel);
        await Task.WhenAll(all.Select(feature => feature.StopAsync(timeout.Token)));
        await Get<QueueFeature>().Handover.FinishAsync(hurry);
    }

    void OnEvent(HostEvent hostEvent)
    {
        foreach (var feature in all) feature.OnEvent(hostEvent);
    }

    void OnLoopEnded()
    {
        foreach (var feature in all) feature.OnLoopEnded();
    }
}
