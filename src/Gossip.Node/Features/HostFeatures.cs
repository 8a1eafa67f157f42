using Gossip.Core.Ports;
using Gossip.Node.Broadcasts;
using Gossip.Node.Instances;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;
using Gossip.Node.Shards;
using Gossip.Node.Singletons;
using Gossip.Node.State;

namespace Gossip.Node.Features;

/// <summary>The library's features of one running node.</summary>
sealed class HostFeatures
{
    readonly FeatureContext context;
    readonly IHostFeature[] all;

    public HostFeatures(FeatureContext context)
    {
        this.context = context;
        var (locks, state) = (new LockFeature(context), new StateFeature(context));
        all =
        [
            locks,
            state,
            new SingletonFeature(context, locks, state),
            new ScheduleFeature(context),
            new QueueFeature(context),
            new ShardFeature(context, locks, state),
            new BroadcastFeature(context), new InstanceFeature(context, locks, state),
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

    /// <summary>A quarter of LeaveWithin is kept for the node to leave. Only data that would be lost may take longer.</summary>
    public async Task StopAsync(CancellationToken hurry)
    {
        using var timeout = new CancellationTokenSource(context.Options.LeaveWithin * 0.75, context.App.Time);
        using var link = hurry.Register(timeout.Cancel);
        await Task.WhenAll(all.Select(feature => feature.StopAsync(timeout.Token)));
        await Task.WhenAll(Get<QueueFeature>().Handover.FinishAsync(hurry), Get<StateFeature>().HandOverAsync(hurry));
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
