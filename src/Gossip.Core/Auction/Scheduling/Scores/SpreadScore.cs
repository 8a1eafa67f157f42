namespace Gossip.Core.Scheduling.Scores;

/// <summary>Prefers the node with the fewest pods of the same workload, so that losing one node loses few of them.</summary>
sealed class SpreadScore : IScore
{
    public string Name => "spread";

    public int Score(PodTemplate pod, in NodeFacts node) => Of(node.OfWorkload);

    public static int Of(int siblings) => Scoring.Greatest / (1 + siblings);
}
