using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Node.Metrics;

/// <summary>Responds to a scrape of this node. All but the meter's totals is measured then. Thread-safe.</summary>
sealed class NodeMetrics(
    string node, NodeMeter meter, IReadOnlyList<IPodRuntime> runtimes, OomKills kills, Func<CancellationToken, Task<ClusterView>> look)
{
    /// <summary>Half of Prometheus' default timeout: an engine that hangs costs only its own containers' series.</summary>
    static readonly TimeSpan RuntimeTimeout = TimeSpan.FromSeconds(5);

    public static MetricFamily<ClusterView>[] Members => field ??=
    [
        new("gossip_member_states", "Members that this node knows, by their state.", (text, view) =>
        {
            foreach (var state in Enum.GetValues<MemberState>())
                text.Series().Label("state", state.ToString()).Value(view.Nodes.Count(node => node.Member.State == state));
        }),
    ];

    public NodeMeter Meter => meter;

    public async Task WriteAsync(MetricSets sets, Stream output, CancellationToken cancel)
    {
        var text = new MetricsText(output);
        var view = await look(cancel).ConfigureAwait(false);
        if (sets.HasFlag(MetricSets.Node))
        {
            using var process = Process.GetCurrentProcess();
            meter.Totals.Write(text);
            await text.WriteAsync(Members, [view], cancel).ConfigureAwait(false);
            await text.WriteAsync(ProcessMetrics.Families, [process], cancel).ConfigureAwait(false);
        }
        if ((sets & (MetricSets.Containers | MetricSets.Resources)) != 0)
        {
            var measured = await Task.WhenAll(runtimes.Select(runtime => MeasureAsync(runtime, view, cancel))).ConfigureAwait(false);
            PodStatistics[] pods = [.. measured.SelectMany(some => some)];
            await (sets.HasFlag(MetricSets.Containers)
                ? ContainerMetrics.WriteAsync(text, node, MachineMeter.Read(), pods, kills, cancel)
                : ContainerMetrics.WriteSummaryAsync(text, MachineMeter.Read(), pods, cancel)).ConfigureAwait(false);
        }
        await text.FlushAsync(cancel).ConfigureAwait(false);
    }

    static async Task<ImmutableArray<PodStatistics>> MeasureAsync(IPodRuntime runtime, ClusterView view, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(RuntimeTimeout);
        try
        {
            return await (runtime is IPodStatistics own ? own.ReadStatisticsAsync(timeout.Token) : UsageAsync(runtime, view, timeout.Token))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return [];
        }
    }

    /// <summary>What every runtime can tell, also one of a host app.</summary>
    static async Task<ImmutableArray<PodStatistics>> UsageAsync(IPodRuntime runtime, ClusterView view, CancellationToken cancel)
    {
        var pods = ImmutableArray.CreateBuilder<PodStatistics>();
        foreach (var pod in view.PodIndex.Placed)
        {
            if (pod.Phase != PodPhase.Running || pod.Standing?.Node != view.Self || !runtime.Classes.Contains(pod.Template.RuntimeClass))
                continue;
            try
            {
                var used = await runtime.UsageAsync(pod.Run, cancel).ConfigureAwait(false);
                var launch = new PodLaunch(pod.Run, pod.Name, pod.Namespace, pod.Uid, pod.NodeName, pod.Template);
                pods.Add(new PodStatistics(launch, [.. used.Select(one => new ContainerStatistics(one, null))], [], []));
            }
            catch (PodAccessException)
            {
                // It has just ended, or is code inside the host app.
            }
        }
        return pods.DrainToImmutable();
    }
}
