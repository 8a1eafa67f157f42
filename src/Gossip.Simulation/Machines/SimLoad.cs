using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Simulation.Machines;

/// <summary>The CPU load on each workload, which its running pods share equally.</summary>
internal sealed class SimLoad(World world)
{
    readonly Dictionary<PodRun, (TimeSpan At, TimeSpan Cpu)> counters = [];

    /// <summary>In millicores.</summary>
    public int Total { get; set; }

    /// <summary>The value of any other metric.</summary>
    public Func<MetricQuery, MetricReading> Read { get; set; } = _ => MetricReading.Failed("nothing serves it");

    /// <summary>Pods on a machine whose node is down are left out.</summary>
    public UsageMeasured Measure(UsageCall call)
    {
        var running = call.Pods.Where(pod => world.Nodes.Any(node => node.IsUp && node.Runtime.Pods.ContainsKey(pod))).ToArray();
        return new UsageMeasured(call.Number, [.. running.Select(pod => (pod, Usage(pod, Total / 1000.0 / running.Length)))])
        {
            Readings = [.. call.Queries.Select(query => (query, Read(query)))],
        };
    }

    ImmutableArray<ContainerUsage> Usage(PodRun pod, double cores)
    {
        var (at, cpu) = counters.GetValueOrDefault(pod, (world.Elapsed, TimeSpan.Zero));
        cpu += (world.Elapsed - at) * cores;
        counters[pod] = (world.Elapsed, cpu);
        return [new ContainerUsage("main", cpu, new Bytes(0), 1)];
    }
}
