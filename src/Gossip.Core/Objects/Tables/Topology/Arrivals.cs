using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Topology;

/// <summary>Pods that a round has assigned so far. They are counted in copies of the tallies, so the tables stay as they are.</summary>
sealed class Arrivals
{
    readonly Dictionary<Tally, Tally> copies = [];

    /// <summary>The tally with these pods in it.</summary>
    public Tally Of(Tally tally) => copies.Count == 0 ? tally : copies.GetValueOrDefault(tally, tally);

    public void Add(in Surroundings pod, NodeId node)
    {
        if (pod.Find(node) is not { } placed) return;
        foreach (var tally in pod.Rules!.CountedIn)
        {
            if (!copies.TryGetValue(tally, out var copy)) copies[tally] = copy = tally.Copy();
            copy.Add(placed);
        }
    }

    public void Remove(in Surroundings pod, NodeId node)
    {
        if (pod.Find(node) is not { } placed) return;
        foreach (var tally in pod.Rules!.CountedIn) copies[tally].Remove(placed);
    }
}
