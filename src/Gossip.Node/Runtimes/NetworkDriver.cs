using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Node.Loop;
using Gossip.Node.Traffic;

namespace Gossip.Node.Runtimes;

/// <summary>Has the machine's network follow what the node knows.</summary>
sealed class NetworkDriver(NodeLoop loop, IPodNetwork network, ServiceTraffic traffic, GossipOptions options)
{
    /// <summary>Between two looks at whether the node's tables may be believed: that is within seconds of its start.</summary>
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    /// <summary>A machine whose rules cannot be written runs pods all the same; it says that by its notes.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    readonly Lock gate = new();
    TaskCompletionSource moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    ulong kept; // the machine is as a view of this version says
    volatile NetworkPlan? last;

    public async Task RunAsync(CancellationToken stop)
    {
        var planner = new NetworkPlanner
        {
            PodApiPort =
                options.Credentials?.Server is var (host, port) && Ipv4.TryParse(host) == AddressPlan.Resolver ? (ushort)port : null,
            RestrictsPods = options.RestrictsPods,
        };
        network.Watch(loop.Report);
        ClusterView? view = null;
        Task<ClusterView>? next = null;
        var nat = NatPeers.None;
        var done = Task.CompletedTask;
        try
        {
            while (!stop.IsCancellationRequested)
            {
                // A node that just came back knows less than the rules that its earlier life left.
                if (!loop.IsSynced)
                {
                    await Task.Delay(Look, stop).ConfigureAwait(false);
                    continue;
                }
                next ??= loop.ChangesSinceAsync(view?.Version ?? 0, stop, ViewScope.NetworkPods);
                if (view is not null) await Task.WhenAny(next, traffic.Nat.ChangedFrom(nat)).ConfigureAwait(false);
                if (view is null || next.IsCompleted)
                {
                    view = await next.ConfigureAwait(false);
                    next = null;
                }
                nat = traffic.Nat.Refresh(view);
                var plan = planner.Plan(view, nat);
                if (plan.Claimed.IsEmpty && RangesRecord.Of(view) is null) continue; // a new cluster is about to get its ranges
                traffic.Publish(view, plan);
                if (!plan.Equals(last)) done = network.Apply(last = plan);
                if (!plan.HasPolicies) Move(0); // whoever waits need not
                _ = KeepAsync(done, view);
            }
        }
        catch (Exception end) when (end is ChannelClosedException or OperationCanceledException)
        {
            // The node has stopped.
        }
    }

    /// <summary>Called within a turn of the loop.</summary>
    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is HoldAddresses order) network.Hold(order, loop.Report);
    }

    /// <summary>
    /// Where there are NetworkPolicies, or nobody knows yet, a pod's containers start only when the machine knows its address: it is
    /// isolated from its first packet on. (Source: Kubernetes' "Network Policies", pod lifecycle.)
    /// </summary>
    public async Task IsolateAsync(PodRun pod, CancellationToken cancel)
    {
        if (last is { HasPolicies: false }) return;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        patience.CancelAfter(Patience);
        try
        {
            ClusterView? view = null;
            while (view is null || !HasAddress(view, pod))
                view = await loop.ChangesSinceAsync(view?.Version ?? 0, patience.Token, ViewScope.NetworkPods).ConfigureAwait(false);
            while (true)
            {
                Task more;
                lock (gate)
                {
                    if (kept >= view.Version || last is { HasPolicies: false }) return;
                    more = moved.Task;
                }
                await more.WaitAsync(patience.Token).ConfigureAwait(false);
            }
        }
        catch (Exception end) when (end is ChannelClosedException || end is OperationCanceledException && !cancel.IsCancellationRequested)
        {
            // It starts without.
        }
    }

    /// <summary>Keeps the network's trouble and status in the row of the node's range, where every node finds them.</summary>
    public async Task PublishAsync(string node, CancellationToken stop)
    {
        const int Longest = 1024;
        var changed = new SemaphoreSlim(0);
        network.WatchStatus(() => changed.Release());
        string? told = null;
        while (true)
        {
            await changed.WaitAsync(TimeSpan.FromSeconds(2), stop).ConfigureAwait(false);
            while (changed.Wait(0, CancellationToken.None)) { }
            var trouble = Codec.Cut(network.Trouble, Longest);
            var status = network.Status;
            if (trouble == told && (status is null || status == last?.Paths.Stored)) continue;
            var view = await loop.ChangesSinceAsync(0, stop, ViewScope.NoPods).ConfigureAwait(false);
            if (view.ObjectIndex.Find(RangeBook.NameOf(node)) is not { } range) continue;
            var fields = range.Fields.RemoveAll(field => field.Path == PodRangeKind.TroubleField);
            if (trouble.Length > 0)
                fields = fields.Add(new(PodRangeKind.TroubleField, Encoding.UTF8.GetBytes($"\"{JsonEncodedText.Encode(trouble)}\"")));
            if (status is not null)
                fields = fields.RemoveAll(field => field.Path == PodRangeKind.NetworkField)
                    .Add(new(PodRangeKind.NetworkField, NetworkStatusJson.Write(status)));
            if (await loop.AskAsync(new ReplaceObject(range.Name, range.Version, fields), stop).ConfigureAwait(false) is ObjectStored)
                told = trouble;
        }
    }

    static bool HasAddress(ClusterView view, PodRun pod) =>
        view.PodIndex.Find(pod.Pod)?.Admissions.Any(run => run.Run == pod && run.Status.Ip.Length > 0) == true;

    async Task KeepAsync(Task done, ClusterView view)
    {
        await done.ConfigureAwait(false);
        traffic.OnApplied(view);
        Move(view.Version);
    }

    void Move(ulong version)
    {
        lock (gate)
        {
            kept = Math.Max(kept, version);
            moved.SetResult();
            moved = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
