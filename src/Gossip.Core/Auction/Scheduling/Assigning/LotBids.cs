using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>A node that has bid, with the free capacity that it reported.</summary>
/// <param name="TakesOnePod">See <see cref="BidResponse.TakesOnePod"/>.</param>
sealed record BiddingNode(NodeId Id, NodeFacts Facts, bool TakesOnePod = false);

/// <param name="Evictable">For a bid that evicts under rules between pods: all that its node could evict.</param>
readonly record struct LotOffer(BiddingNode Node, LotBid Bid, Departures? Evictable = null);

/// <param name="PreferredHost">It wins whatever the default spread says, if it suits the pod as well as any other.</param>
/// <param name="LostZone">The zone of the node that it was lost with. Its nodes win in the same way. Null for none.</param>
readonly record struct LotPod(PodRun Run, Surroundings Around = default, NodeId PreferredHost = default, string? LostZone = null);

/// <summary>Pods whose node is not decided yet: what they request together, and the nodes that they may go to.</summary>
readonly record struct PendingPods(Resources Requests, ImmutableArray<NodeId> Nodes);

/// <summary>How many more pods a gang needs at once. Its lots share one instance, and follow each other.</summary>
sealed class GangNeed(int pods)
{
    public int Pods => pods;
}

/// <summary>The input of <see cref="Assignment"/> for one lot: its pods in order, and the offers in any order.</summary>
sealed record LotBids(PodTemplate Template, int Priority, ImmutableArray<LotPod> Pods, ImmutableArray<LotOffer> Offers)
{
    /// <summary>Where the workload's other replicas are; null if the lot is not spread by default.</summary>
    public Siblings? Siblings { get; init; }

    /// <summary>Its <c>ScheduleAnyway</c> constraints come before the default spread.</summary>
    public bool CountsConstraints { get; init; }

    /// <summary>Every node that looked feasible was invited, so another round would find no more.</summary>
    public bool InvitedAll { get; init; } = true;

    /// <summary>What each pod is expected to use.</summary>
    public Load Use { get; init; }

    /// <summary>The disruptions that each budget still allows, as the auctioneer knows. Null to take the bidders' word.</summary>
    public Func<Uid, int>? Allowance { get; init; }

    /// <summary>More nodes may be invited before a last resort wins.</summary>
    public bool MayWiden { get; init; }

    /// <summary>Null unless its gang is still to be placed together.</summary>
    public GangNeed? Gang { get; init; }

    /// <summary>The nodes whose host apps have not rated it yet. Any of them may have the best bid.</summary>
    public ImmutableArray<NodeId> Raters { get; init; } = [];

    /// <summary>Pods outside the round that wait for ratings, and come between the previous lot and this one.</summary>
    public ImmutableArray<PendingPods> Ahead { get; init; } = [];
}

/// <summary>What becomes of the pods of a lot that were not awarded.</summary>
enum Leftover : byte
{
    None,

    /// <summary>Another round follows at once, with new bids.</summary>
    Deferred,

    /// <summary>Their ratings are still to come, or those of pods ahead that may take the same capacity.</summary>
    AwaitsRatings,

    /// <summary>No bid has room for them.</summary>
    NoRoom,

    /// <summary>They would fit, but another lot of their gang does not.</summary>
    GangIncomplete,
}

readonly record struct PodAward(PodRun Run, NodeId Node, Victory Won)
{
    /// <summary>By how many thousandths its node is emptier than the next that suits the pod as well. Null if there is none.</summary>
    public int? Lead { get; init; }

    /// <inheritdoc cref="LotBid.Spends"/>
    public ImmutableArray<Uid> Spends { get; init; } = [];
}

/// <summary>The output of <see cref="Assignment"/> for one lot.</summary>
/// <param name="Awards">For the first pods of the lot, in order.</param>
sealed record LotResult(ImmutableArray<PodAward> Awards, Leftover Leftover)
{
    /// <summary>For people: the offers as they stood for the first pod, best first, then those that had no room left.</summary>
    public ImmutableArray<RoundAnswer> Opening { get; init; } = [];

    /// <summary>For people: why each offer had no room for the first pod that was left.</summary>
    public ImmutableArray<RoundAnswer> Closing { get; init; } = [];

    /// <summary>It is deferred because the best bid counts on a disruption that is spent.</summary>
    public bool AwaitsBudget { get; init; }

    /// <summary>It is deferred because the best bid is a last resort.</summary>
    public bool NeedsMoreBidders { get; init; }

    /// <summary>The pods that await ratings.</summary>
    public PendingPods Pending { get; init; }

    /// <summary>Of a gang that does not fit: how many of its pods did.</summary>
    public int? GangFit { get; init; }
}
