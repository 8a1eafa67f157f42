using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling.Scores;

/// <summary>
/// Prefers the node that would have the least share of its cpu and memory left: fills nodes one after the other, so that
/// others stay empty. In place of least-allocated where machines cost money. Source: Kubernetes' NodeResourcesFit, MostAllocated.
/// </summary>
sealed class MostAllocatedScore : IScore
{
    public string Name => "most-allocated";

    /// <summary>By requests, since only they tell when a node is full.</summary>
    public int Score(PodTemplate pod, in NodeFacts node) =>
        Scoring.Greatest - LeastAllocatedScore.SharesOf(Load.Of(node.Free) - Load.Of(pod.Requests), Load.Of(node.Allocatable)).Mean;
}
