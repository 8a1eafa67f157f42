using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Simulation.Machines;

/// <summary>Gives pods a use of CPU and memory, and reports it to their nodes as often as a real node measures.</summary>
internal sealed class SimUse(World world, Func<PodLaunch, Load> ofPod)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    /// <summary>What other programs use, by the index of the node.</summary>
    public Load[] Others { get; } = new Load[world.Nodes.Length];

    public void Begin()
    {
        foreach (var node in world.Nodes) world.After(Interval * node.Index / world.Nodes.Length, () => Report(node));
    }

    public LoadMeasured Measure(SimNode node)
    {
        PodSample[] pods =
        [
            .. node.Runtime.Pods.Where(pod => pod.Value.IsAnythingUp).Select(pod => new PodSample(pod.Key, ofPod(pod.Value.Launch))),
        ];
        var used = pods.Aggregate(Others[node.Index], (sum, pod) => sum + pod.Used);
        return new LoadMeasured(Load.Of(node.Config.Card.Allocatable), used, [.. pods]) { IsMemoryLow = LowOnMemory.Contains(node.Index) };
    }

    /// <summary>The indexes of the nodes that are under memory pressure.</summary>
    public HashSet<int> LowOnMemory { get; } = [];

    void Report(SimNode node)
    {
        if (node.IsUp) node.Report(Measure(node));
        world.After(Interval, () => Report(node));
    }
}
