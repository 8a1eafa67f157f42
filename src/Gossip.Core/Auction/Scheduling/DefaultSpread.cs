using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Spreads replicas that ask for nothing. Bids cannot do that, because pods that are auctioned together get equal bids. So the auctioneer,
/// which knows its own awards, takes the best bid and looks for one with fewer siblings that suits the pod's preferences as well.
/// </summary>
sealed class DefaultSpread(AuctionContext context, SchedulingRules rules)
{
    /// <summary>
    /// Up to this size the spread is exact: a round considers every node, and the rounds of one workload ask one after the other. That
    /// costs a filter pass per node and round, so larger clusters choose among a sample.
    /// </summary>
    public const int MaxExactNodes = 256;

    /// <summary>Added to a winning bid's explanation. <c>why</c> looks for it.</summary>
    public const string Reason = "chosen to spread the replicas";

    readonly Dictionary<NodeId, Instant> missingSince = [];

    /// <summary>Short enough that the next node on the ring does not take the auction over meanwhile.</summary>
    TimeSpan MaxWait => context.Timings.AuctioneerSilence / 2;

    /// <summary>Null if the pod is not spread by default.</summary>
    public Siblings? SiblingsOf(Slot slot) => rules.SpreadsByDefault(slot) ? context.Siblings.Of(slot) : null;

    /// <summary>The bid that wins in place of the best one, or that one itself.</summary>
    public Candidate Choose(Auction auction, Slot slot, Candidate best)
    {
        if (best.Evicts is not null || !TryCount(auction, slot)) return best;
        var seed = BidOrder.Seed(auction.Run);
        var chosen = best;
        foreach (var other in auction.Round.Asked)
        {
            if (!other.IsFree || other.Evicts is not null || other == chosen) continue;
            var order = other.Crowding.CompareTo(chosen.Crowding);
            if (order > 0 || order == 0 && BidOrder.Compare(seed, other, chosen) < 0) continue;
            // A bid's text holds the host app's scores, which only the bidder can compute.
            if (other.Why == best.Why && SuitsAsWell(slot, other, best)) chosen = other;
        }
        return chosen;
    }

    /// <summary>
    /// After <see cref="Choose"/>: whether the pod would be better off on a node whose bid went to an earlier pod of its batch.
    /// </summary>
    public bool PrefersTakenBid(Auction auction, Slot slot, Candidate chosen)
    {
        if (!auction.Round.IsExact || chosen.Evicts is not null) return false;
        foreach (var other in auction.Round.Asked)
        {
            // A node that takes no awards always has the fewest siblings, and is not worth another round.
            if (!other.IsAwarded || context.Distrust.HasFailed(other.Node)) continue;
            if (HasFewer(other, chosen) && SuitsAsWell(slot, other, chosen)) return true;
        }
        return false;
    }

    /// <summary>
    /// After <see cref="Choose"/>: whether to wait for a node with fewer siblings that is slow to respond, or rejected the pod for a reason
    /// that passes in a moment. A node that has been missing for <see cref="MaxWait"/> is not waited for again until it bids in time.
    /// </summary>
    public bool AwaitsBetterNode(Auction auction, Slot slot, Candidate chosen, Instant now)
    {
        if (!auction.Round.IsExact || chosen.Evicts is not null) return false;
        var awaits = false;
        foreach (var other in auction.Round.Asked)
        {
            var maySoonBid = other.State == AnswerState.Silent
                || other.State == AnswerState.Refused && other.AskAgain > TimeSpan.Zero && other.AskAgain <= context.BidValidity;
            if (!maySoonBid || other.Crowding >= chosen.Crowding) continue;
            if (context.Members.Find(other.Node) is not { State: MemberState.Alive }) continue;
            if (!SuitsAsWell(slot, other, chosen)) continue;
            awaits |= Awaits(other.Node, now);
        }
        return awaits;
    }

    /// <summary>A bulk round waits for the slowest node, so that the auctioneer places no faster than the cluster can store.</summary>
    public bool AwaitsAnyNode(Round round, Instant now)
    {
        var awaits = false;
        foreach (var other in round.Asked)
            if (other.State == AnswerState.Silent && context.Members.Find(other.Node) is { State: MemberState.Alive })
                awaits |= Awaits(other.Node, now);
        return awaits;
    }

    /// <summary>
    /// After <see cref="Choose"/>, in a bulk round: the node will get another of these pods in any case, so no better one is waited for.
    /// </summary>
    public bool IsBelowShare(Auction auction, Slot slot, Candidate chosen) =>
        auction.Round is { IsBulk: true, Siblings.AreOrdered: false } && chosen.Evicts is null
        && chosen.Crowding.OnNode < context.Slots.Objects.Find(slot.Id.Workload)?.DesiredPods / context.Members.Live.Length;

    /// <summary>Whether all live nodes suit the pod's preferences equally.</summary>
    public bool PrefersNoNode(Slot slot)
    {
        var around = context.Placed.Around(slot);
        long? first = null;
        foreach (var member in context.Members.Live)
            if (rules.Preference(slot.Template, context.Hearsay.Of(member, around)) is var its && its != (first ??= its)) return false;
        return true;
    }

    /// <summary>The node bid in time, or is no member any more.</summary>
    public void Forget(NodeId node) => missingSince.Remove(node);

    bool Awaits(NodeId node, Instant now)
    {
        missingSince.TryAdd(node, now);
        return now - missingSince[node] < MaxWait;
    }

    static bool HasFewer(Candidate one, Candidate other) => one.Crowding with { Nearness = 0 } < other.Crowding with { Nearness = 0 };

    bool TryCount(Auction auction, Slot slot)
    {
        // A pod that was alone when its round began may have siblings by now.
        if ((auction.Round.Siblings ??= SiblingsOf(slot)) is not { } siblings) return false;
        context.Siblings.ExpectNoMore(auction.Pod); // an award that was declined
        var isConstrained = rules.CountsConstraints(slot);
        foreach (var candidate in auction.Round.Asked)
        {
            if (!candidate.IsFree && !auction.Round.IsExact) continue; // only exact rounds consider nodes without a bid
            candidate.Zone ??= Siblings.ZoneOf(context.Slots.SettingsOf(candidate.Node).Labels);
            var constrained = !isConstrained ? 0
                : FactsOf(slot, candidate) is { } facts ? SpreadCount.Of(slot.Rules, facts) : SpreadCount.Nowhere;
            candidate.Crowding = siblings.CrowdingOf(auction.Pod, candidate.Node, candidate.Zone, constrained);
        }
        return true;
    }

    bool SuitsAsWell(Slot slot, Candidate one, Candidate other) =>
        FactsOf(slot, one) is { } its && FactsOf(slot, other) is { } others
        && rules.Preference(slot.Template, its) >= rules.Preference(slot.Template, others)
        && context.WhyForbidden(slot.Id, one.Node) is null;

    NodeFacts? FactsOf(Slot slot, Candidate candidate) =>
        context.Members.Find(candidate.Node) is { } member ? context.Hearsay.Of(member, context.Placed.Around(slot)) : null;
}
