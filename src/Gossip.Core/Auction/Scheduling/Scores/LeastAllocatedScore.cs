using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling.Scores;

/// <summary>
/// Prefers the node that would have the greatest share of its cpu and memory left, by weights. Together with
/// <see cref="BalancedAllocationScore"/> that comes to the share of the scarcer one. Source: Kubernetes' NodeResourcesFit, LeastAllocated.
/// </summary>
sealed class LeastAllocatedScore : IScore
{
    public string Name => "least-allocated";

    public int Score(PodTemplate pod, in NodeFacts node) => SharesLeft(node.LeftWith(pod), node).Mean;

    internal static Shares SharesLeft(Load left, in NodeFacts node) =>
        new(Share(left.Cpu, node.Allocatable.Cpu.Value), Share(left.Memory, node.Allocatable.Memory.Value));

    /// <summary>Thousandths; 2^53 (the greatest resource) times 1,000 still fits a long.</summary>
    static int Share(long left, long whole) =>
        whole <= 0 ? 0 : (int)(Math.Clamp(left, 0, whole) * Scoring.Greatest / whole);
}
