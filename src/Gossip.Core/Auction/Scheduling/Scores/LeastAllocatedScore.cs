using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling.Scores;

/// <summary>
/// Prefers the node that would have the greatest share of its cpu and memory left, by weights. Together with
/// <see cref="BalancedAllocationScore"/> that comes to the share of the scarcer one. Source: Kubernetes' NodeResourcesFit, LeastAllocated.
/// </summary>
sealed class LeastAllocatedScore : IScore
{
    public string Name => "least-allocated";

    public int Score(PodTemplate pod, in NodeFacts node) => SharesLeft(pod, node).Mean;

    internal static Shares SharesLeft(PodTemplate pod, in NodeFacts node)
    {
        var scale = Load.Of(node.Allocatable);

        // Pods with requests are placed as in Kubernetes.
        var isPlacedByUse = pod.Requests is { Cpu.Value: 0, Memory.Value: 0 } && node.PodUse != default;
        if (isPlacedByUse && node.Typical is { } typical) scale = Load.Max(scale, typical.Use.MinScale);
        return SharesOf(node.LeftWith(pod), scale);
    }

    internal static Shares SharesOf(Load left, Load whole) => new(Share(left.Cpu, whole.Cpu), Share(left.Memory, whole.Memory));

    /// <summary>Thousandths; 2^53 (the greatest resource) times 1,000 still fits a long.</summary>
    static int Share(long left, long whole) =>
        whole <= 0 ? 0 : (int)(Math.Clamp(left, 0, whole) * Scoring.Greatest / whole);
}
