using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Scores;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Bench.Openb;

/// <summary>
/// A baseline for traces that the paper does not have: its policy as we read it, with a fresh view of all nodes and the whole trace's
/// typical pods known in advance. Of equal nodes it takes the first.
/// </summary>
static class CentralFgd
{
    /// <summary>Percent of all devices that pods have once 130 % were asked for.</summary>
    public static double Run(OpenbTrace trace, int seed)
    {
        var typical = new TypicalPods();
        foreach (var pod in trace.Pods) typical.Count(pod, 1);
        Books[] nodes = [.. trace.Nodes.Select(node => new Books(node.Allocatable))];
        var growths = new Dictionary<(MilliCpu, Bytes, DeviceRequest?), long?[]>(); // by shape and node, until that node changes
        var (allocated, number) = (0L, 0UL);
        foreach (var pod in trace.Arrivals(new RandomStream((ulong)seed)))
        {
            var shape = (pod.Requests.Cpu, pod.Requests.Memory, pod.Device);
            if (!growths.TryGetValue(shape, out var growth)) growths[shape] = growth = new long?[nodes.Length];
            var best = 0;
            for (var i = 0; i < nodes.Length; i++)
                if ((growth[i] ??= GrowthOn(nodes[i].Free, pod, typical)) < growth[best]) best = i;
            if (growth[best] == long.MaxValue) continue;
            nodes[best].Admit(new PodRun(new PodId(new Uid(1, ++number), 0, pod.Hash), Epoch.First), pod, checkRoom: true);
            foreach (var known in growths.Values) known[best] = null;
            allocated += OpenbTrace.DemandOf(pod);
        }
        return 100.0 * allocated / trace.DeviceMilli;
    }

    static long GrowthOn(in Resources free, PodTemplate pod, TypicalPods typical) =>
        ResourceFilter.Fits(pod, free) ? Fragmentation.Growth(pod, free.Cpu.Value, free.Devices, typical) : long.MaxValue;
}
