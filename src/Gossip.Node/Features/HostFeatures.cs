using Gossip.Core.Ports;
using Gossip.Core.Shutdown;
using Gossip.Node.Broadcasts;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Gossip.Node.Locks;
using Gossip.Node.Pods;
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
        var instances = new LocalInstances(context);
        var links = new IncomingLinks(context, instances);
        context.Links.LinkHandler = links.ServeAsync;
        all =
        [
            locks,
            state,
            new SingletonFeature(context, locks, state),
            new ScheduleFeature(context),
            new QueueFeature(context),
            new ShardFeature(context, locks, state),
            new BroadcastFeature(context),
            new PodFeature(context),
            instances, new InstanceFeature(context, locks, state, instances), new InstanceRoutes(context), new InstanceLocations(),
            links, new OutgoingLinks(context, links),
        ];
        context.Loop.Signalled = OnEvent;
    }

    public ShutdownTimeouts Timeouts => context.Shutdown;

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

    public async Task StopAsync(ShutdownStep.StopFeatures step, CancellationToken hurry)
    {
        using var timeout = context.App.Timeout(step.Timeout, hurry);
        await Task.WhenAll(all.Select(feature => feature.StopAsync(timeout.Token)));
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
