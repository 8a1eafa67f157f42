using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>How full a node is, by weight and by use.</summary>
static class NodeShares
{
    /// <summary>What the weights of its pods, other programs and this pod would leave. It may be negative.</summary>
    public static Load LeftWith(this in NodeFacts node, PodTemplate pod) =>
        Load.Of(node.Free) - node.Load.Unrequested - Load.Max(node.PodUse, Load.Of(pod.Requests));

    public static Shares Weight(this in NodeFacts node) =>
        (Load.Of(node.Allocatable) - Load.Of(node.Free) + node.Load.Unrequested).SharesOf(Load.Of(node.Allocatable));

    public static Shares WeightWith(this in NodeFacts node, PodTemplate pod) =>
        (Load.Of(node.Allocatable) - node.LeftWith(pod)).SharesOf(Load.Of(node.Allocatable));

    /// <summary>Null if it does not measure.</summary>
    public static Shares? UseWithPod(this in NodeFacts node) => (node.Load.Used + node.PodUse)?.SharesOf(Load.Of(node.Allocatable));
}
