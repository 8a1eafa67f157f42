using System.Threading.Channels;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Sleep;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Node.Calls;
using Gossip.Node.Loop;

namespace Gossip.Node.Traffic;

/// <summary>
/// The traffic that enters the cluster through this node. Its proxies and its Ingress begin their calls here, and Core's
/// <see cref="SleepController"/> gets samples of which Services are in use. Thread-safe.
/// </summary>
sealed class ServiceTraffic
{
    /// <summary>Autoscalers that ask together share one listing of the kernel's connections.</summary>
    static readonly TimeSpan MaxLoadAge = TimeSpan.FromMilliseconds(500);

    /// <summary>A flood of connections must not flood the log.</summary>
    static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    readonly Func<NodeLoop> loop;
    readonly Action<NodeNote> note;
    readonly Lock gate = new();
    volatile ServiceRoutes routes = new(new ClusterView(0, default, default, [], [], [], [], []), plan: null);
    volatile ServiceRoutes applied;
    long? warnedAt;

    /// <param name="loop">The network needs this object before there is a loop.</param>
    public ServiceTraffic(Func<NodeLoop> loop, TimeProvider time, Action<NodeNote> note)
    {
        this.loop = loop;
        this.note = note;
        applied = new ServiceRoutes(routes.View, plan: null);
        Time = time;
        Nat = new NatCalls(() => routes.View);
        Deaths = new HostDeaths(time, Nat.MachineOf);
        Counters = new ServiceCounters(service => routes.View.Sleepers.MaySleep(service), time);
        Held = new HeldCalls(request => loop().AskAsync(request, CancellationToken.None), time);
    }

    public TimeProvider Time { get; }
    public ServiceCounters Counters { get; }
    public HeldCalls Held { get; }
    public HostDeaths Deaths { get; }
    public NatCalls Nat { get; }
    public ServiceRoutes Routes => routes;

    /// <exception cref="IOException">The kernel does not list its connections.</exception>
    public Task<ServiceLoad> MeasureAsync(ObjectName service, CancellationToken cancel) =>
        Task.Run(() => Counters.LoadOf(service, MaxLoadAge), cancel);

    /// <summary>Calls follow this view from now on. Only one thread publishes.</summary>
    public void Publish(ClusterView view, NetworkPlan? plan)
    {
        var old = routes;
        if (plan is null && view.Nodes != old.View.Nodes) Nat.Refresh(view); // A plan has been made with a fresh one.
        routes = new ServiceRoutes(view, plan);
        old.MarkReplaced();
        _ = Deaths.FollowAsync(view.Nodes.Select(node => node.Member));
    }

    /// <summary>The kernel follows this published view too.</summary>
    public void OnApplied(ClusterView view)
    {
        lock (gate)
        {
            var old = applied;
            if (view.Version <= old.View.Version || view.Sleepers == old.View.Sleepers) return;
            applied = new ServiceRoutes(view, plan: null);
            old.MarkReplaced();
        }
    }

    /// <param name="network">Its driver publishes the views. Without one, they are followed here.</param>
    public Task RunAsync(IPodNetwork? network, CancellationToken stop)
    {
        Counters.Network = network;
        return Task.WhenAll(SampleAsync(stop), network is null ? FollowAsync(stop) : Task.CompletedTask);
    }

    public void Warn(string reason, string message)
    {
        lock (gate)
        {
            if (warnedAt is { } last && Time.GetElapsedTime(last) < WarningInterval) return;
            warnedAt = Time.GetTimestamp();
        }
        note(new NodeNote(NoteLevel.Warning, reason, "services", message));
    }

    async Task FollowAsync(CancellationToken stop)
    {
        try
        {
            for (var version = 0UL; ;)
            {
                // Most host apps have no sleeper, and need no view of pods for this.
                var needsPods = !routes.View.Sleepers.IsEmpty;
                var scope = needsPods ? ViewScope.NetworkPods : ViewScope.NoPods;
                var view = await loop().ChangesSinceAsync(version, stop, scope).ConfigureAwait(false);
                version = needsPods || view.Sleepers.IsEmpty ? view.Version : 0;
                Publish(view, plan: null);
                OnApplied(view);
            }
        }
        catch (Exception end) when (end is ChannelClosedException or OperationCanceledException)
        {
            // The node has stopped.
        }
    }

    async Task SampleAsync(CancellationToken stop)
    {
        var sampledAt = Time.GetTimestamp();
        while (!stop.IsCancellationRequested)
        {
            var current = applied;
            var sleepers = current.View.Sleepers;
            var interval = TrafficSampled.IntervalFor(sleepers);
            var left = interval - Time.GetElapsedTime(sampledAt);
            if (left <= TimeSpan.Zero || sleepers.All.Any(sleeper => sleeper.State.Phase == SleepPhase.Draining))
            {
                Sample(sleepers);
                sampledAt = Time.GetTimestamp();
                left = interval;
            }
            var changed = current.Replaced.WaitAsync(left ?? Timeout.InfiniteTimeSpan, Time, stop);
            await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // There was nothing to count while all were asleep.
            if (interval is null) sampledAt = Time.GetTimestamp();
        }
    }

    void Sample(SleeperIndex sleepers)
    {
        IEnumerable<ObjectName> used;
        try
        {
            used = Counters.TakeUsed();
        }
        catch (IOException failed)
        {
            Warn("ConnectionsNotCounted", $"{failed.Message}; no workload sleeps until the kernel module nf_conntrack_netlink is loaded");
            used = sleepers.All.SelectMany(sleeper => sleeper.Services);
        }
        loop().Report(new TrafficSampled(sleepers, [.. used]));
    }
}
