using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Node.Broadcasts;
using Gossip.Node.Instances;
using Gossip.Node.Links;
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
    readonly TimeSpan shutdownTime;
    long stoppingSince;

    public HostFeatures(FeatureContext context)
    {
        this.context = context;

        // Now, because the app's services may be disposed when the node stops.
        shutdownTime = ShutdownTime.ForJobs(context.Options, context.App.Services);
        var (locks, state) = (new LockFeature(context), new StateFeature(context));
        var instances = new LocalInstances(context, shutdownTime);
        var links = new IncomingLinks(context, instances);
        context.Links.LinkHandler = links.ServeAsync;
        all =
        [
            locks,
            state,
            new SingletonFeature(context, locks, state),
            new ScheduleFeature(context),
            new QueueFeature(context, shutdownTime),
            new ShardFeature(context, locks, state),
            new BroadcastFeature(context),
            instances, new InstanceFeature(context, locks, state, instances), new InstanceRoutes(context), new InstanceLocations(),
            links, new OutgoingLinks(context, links),
        ];
        context.Loop.Signalled = OnEvent;
    }

    /// <summary>After <see cref="BeginStop"/>: what is left of the host's shutdown timeout, less a reserve for leaving.</summary>
    public TimeSpan ShutdownTimeLeft => shutdownTime - context.App.Time.GetElapsedTime(stoppingSince);

    public T Get<T>() where T : IHostFeature => (T)Array.Find(all, feature => feature is T)!;

    public void Start(Task loop)
    {
        foreach (var feature in all) feature.Start();
        loop.ContinueWith(_ => OnLoopEnded(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    public void BeginStop()
    {
        stoppingSince = context.App.Time.GetTimestamp();
        foreach (var feature in all) feature.BeginStop();
    }

    /// <summary>A quarter of LeaveWithin is kept for the node to leave.</summary>
    public async Task StopAsync(CancellationToken hurry)
    {
        using var timeout = new CancellationTokenSource(context.Options.LeaveWithin * 0.75, context.App.Time);
        using var link = hurry.Register(timeout.Cancel);
        await Task.WhenAll(all.Select(feature => feature.StopAsync(timeout.Token)));
    }

    /// <summary>Comes last, after the app's code has made its last writes. It may use all of the host's shutdown timeout.</summary>
    public async Task HandOverDataAsync(CancellationToken hurry)
    {
        var areSafe = await Task.WhenAll(Get<QueueFeature>().Handover.FinishAsync(hurry), Get<StateFeature>().HandOverAsync(hurry));
        if (!areSafe.Contains(false) || context.Options.Legacy.HasFlag(LegacyBehaviors.ExitZeroAfterLoss)) return;

        // The hosts of a test cluster share the test's process.
        if (context.App.Sandbox is null && Environment.ExitCode == 0 && await IsClusteredAsync()) Environment.ExitCode = 1;
    }

    /// <summary>A host that runs alone on purpose, such as a tool or a developer's app, never had anywhere to put its data.</summary>
    async Task<bool> IsClusteredAsync() => context.Options is { Seeds.Count: > 0 } or { Discover: true } or { ExpectedHosts: > 0 }
        || await context.Loop.AskAsync(Look.WithoutPods, CancellationToken.None) is Seen { View.Nodes.Length: > 1 };

    void OnEvent(HostEvent hostEvent)
    {
        foreach (var feature in all) feature.OnEvent(hostEvent);
    }

    void OnLoopEnded()
    {
        foreach (var feature in all) feature.OnLoopEnded();
    }
}
