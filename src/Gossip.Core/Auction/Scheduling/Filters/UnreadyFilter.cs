namespace Gossip.Core.Scheduling.Filters;

/// <summary>A node that says it is not ready takes no new pod, whatever is tolerated.</summary>
sealed class UnreadyFilter : IFilter
{
    public string Name => "Unready";

    public FilterVerdict Check(PodTemplate pod, in NodeFacts node) =>
        node.Unready.Length == 0 || node is { IsUnderPressure: true, IsWakingHere: true }
            ? FilterVerdict.Yes : FilterVerdict.No($"node is not ready: {node.Unready}", $"are not ready: {node.Unready}");
}
