using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>One lot of a round.</summary>
/// <param name="Point">Its place on the ring when the round began.</param>
/// <param name="Rank">How many nodes came before this one there; above 0 in a takeover.</param>
sealed record PlannedLot(RequestedLot Request, Invitation Invitation, ulong Point, int Rank)
{
    /// <summary>Nodes that are asked as well, but only to hear whether they know of a placement. They cannot win.</summary>
    public ImmutableArray<NodeId> Consulted { get; init; } = [];

    /// <summary>Where the workload's other replicas are; null if it is not spread by default.</summary>
    public Siblings? Siblings { get; init; }

    /// <summary>The <see cref="LotPod.LostZone"/> of each pod that has one; null if none has.</summary>
    public Dictionary<PodId, string>? LostZones { get; init; }

    /// <summary>An earlier round found no node for it.</summary>
    public bool IsRetry { get; init; }

    /// <summary>Host apps have rules for it, so any node may have the best bid.</summary>
    public bool IsRated { get; init; }

    /// <summary>Only one node can take it, so no other can be placing it.</summary>
    public bool HasHome { get; init; }
}

/// <summary>What one node is asked in a round.</summary>
/// <param name="Lots">For each lot of the message, its position in the plan.</param>
sealed record NodeRequest(NodeAddress Address, BidRequest Message, ImmutableArray<int> Lots);

/// <summary>Everything that is fixed when a round begins: its lots in order, whom it asks about which, and how long it waits.</summary>
sealed record RoundPlan(
    ulong Number, string Namespace, Instant StartedAt, RoundTimeouts Timeouts, ImmutableArray<PlannedLot> Lots,
    IReadOnlyDictionary<NodeId, NodeRequest> Requests)
{
    /// <summary>A lot counts as at least so many pods, which keeps a response with a reason for each lot within a frame.</summary>
    public const int MinLotWeight = 4;

    /// <summary>More nodes mean more bids and awards for as many pods, and a round closes in one turn.</summary>
    public static int MaxPodsAmong(int nodes) => Math.Clamp(500_000 / Math.Max(nodes, 1), GangTerms.MinMost * MinLotWeight, 6_144);
}

/// <summary>The waits of one round.</summary>
/// <param name="Resend">Until the first repetition of a request or an award.</param>
/// <param name="Window">Until the round closes without the nodes that it does not need.</param>
/// <param name="MaxBidding">Until it closes without any of the silent nodes.</param>
/// <param name="Validity">From a node's bid until it declines an award.</param>
readonly record struct RoundTimeouts(TimeSpan Resend, TimeSpan Window, TimeSpan MaxBidding, TimeSpan Validity)
{
    /// <summary>Until an unanswered award is given up: it cannot be accepted any more, and there was time to write it.</summary>
    public TimeSpan MaxAwarding => 2 * Validity;

    /// <summary>The time that a cluster short of CPU may need for so many pods, on top of each wait.</summary>
    public static TimeSpan WorkOf(int pods) => TimeSpan.FromMilliseconds(2) * Math.Min(pods, AuctionCodec.MaxPods);

    /// <param name="slowdown">Above 1 after rounds that were too short for the cluster.</param>
    public static RoundTimeouts Of(NodeTimings timings, IMemberList members, IEnumerable<NodeId> asked, int pods, int slowdown)
    {
        var window = members.Timeout(timings.AuctionWindow);

        var lag = TimeSpan.Zero;
        foreach (var node in asked)
            if (members.LagWith(node) > lag) lag = members.LagWith(node);

        // Half of the silence, so that the next node on the ring does not take over meanwhile.
        var bidding = (timings.AuctioneerSilence / 2 > 3 * window ? timings.AuctioneerSilence / 2 : 3 * window) + WorkOf(pods) + 4 * lag;
        var validity = bidding + members.BidValidity(timings) + 2 * lag;
        var resend = members.Timeout(timings.AuctionWindow / 8) + WorkOf(pods) / 20;
        return new RoundTimeouts(resend * slowdown, window, bidding * slowdown, validity * slowdown);
    }
}
