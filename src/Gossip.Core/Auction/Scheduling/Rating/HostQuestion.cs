using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Core to driver: run the host app's rules for a pod that every built-in filter lets pass. They may throw or never return, so they run
/// outside the event loop. The driver answers every question, also when a rule does not.
/// </summary>
/// <param name="Number">Comes back with the answer.</param>
/// <param name="Node">A copy, which any thread may read. What it says of other pods is left out.</param>
sealed record HostQuestion(ulong Number, PodId Id, PodTemplate Pod, NodeFacts Node) : HostCall(Number)
{
    /// <summary>The <see cref="RuleNames">name</see> of the bid rules to run after the filters and scores; null for none.</summary>
    public string? BidRules { get; init; }

    /// <summary>Null unless the pod is an instance.</summary>
    public Instance? Instance { get; init; }
}

/// <summary>What the host app's rules said.</summary>
/// <param name="Refusal">Why the host declines the pod, for people; null if it does not.</param>
/// <param name="Score">The sum of its scores, each times its weight.</param>
/// <param name="Why">The scores by name, for people; empty without any.</param>
/// <param name="Fault">Which rule failed, and how; empty if none did.</param>
sealed record HostAnswer(ulong Number, string? Refusal, int Score, string Why, string Fault)
{
    /// <summary>The sum of the bid rules; null if the pod has none.</summary>
    public int? Bid { get; init; }

    /// <summary>A rule did not return in time.</summary>
    public bool IsTimeout { get; init; }

    /// <summary>A rule read what the node's pods use, so the answer holds only until that changes.</summary>
    public bool ReadsUsage { get; init; }
}
