using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>Makes the plan of a round: for each lot whom to invite, and whether it may evict.</summary>
sealed class RoundPlanner(
    SchedulingRules rules, SlotTable slots, PlacedPods placed, IMemberList members, OpenPods open, AuctionRing ring, Candidates candidates,
    Distrust distrust, UseEstimates estimates, WakePlacement wakes)
{
    /// <inheritdoc cref="Search.Planned"/>
    readonly Dictionary<NodeId, Load> planned = [];

    public RoundPlan Plan(ulong number, List<DueLot> due, RoundTimeouts timeouts, LotSchedule schedule, Now now)
    {
        planned.Clear();
        var siblings = new Dictionary<Uid, List<Siblings>>();
        var podsByWorkload = due.AggregateBy(lot => lot.Lot.Key.Workload, 0, (sum, lot) => sum + lot.Pods.Count).ToDictionary();
        var lots = due.Select(lot => Plan(
            lot, SiblingsOf(lot.Sample, siblings), podsByWorkload[lot.Lot.Key.Workload], sharesRound: due.Count > 1, schedule, now))
            .ToImmutableArray();

        var lotsByNode = new Dictionary<NodeId, List<int>>();
        for (var lot = 0; lot < lots.Length; lot++)
            foreach (var node in lots[lot].Invitation.Nodes.Concat(lots[lot].Consulted))
                (CollectionsMarshal.GetValueRefOrAddDefault(lotsByNode, node, out _) ??= []).Add(lot);
        var requests = lotsByNode.ToImmutableSortedDictionary(
            asked => asked.Key,
            asked => new NodeRequest(
                members.Find(asked.Key)!.Address,
                new BidRequest(number, timeouts.Validity, [.. asked.Value.Select(lot => lots[lot].Request)]), [.. asked.Value]));
        return new RoundPlan(number, due[0].Lot.Namespace, now.Monotonic, timeouts, lots, requests);
    }

    PlannedLot Plan(DueLot due, Siblings? siblings, int ofWorkload, bool sharesRound, LotSchedule schedule, Now now)
    {
        var (lot, slot, pods) = due;
        var isGang = schedule.DemandOf(slot) is not null;

        // Pods with claims are lots of one, but like a gang's they compete for the same few nodes.
        var competing = Math.Max(ofWorkload, schedule.DemandOf(slot)?.Lacks ?? 0);
        var count = Math.Max(pods.Count, Math.Min(competing, Candidates.MaxExactNodes / 2));
        Load? use = ring.BidsByLoad ? estimates.Of(slot) : null;
        var returnsTo = wakes.ReturnsTo(slot, lot.IsRetry);
        var search = new Search(slot.Template, pods[0].Run, Candidates.Width(members.Live.Length, lot.EmptyRounds + lot.Widenings, count))
        {
            Pods = count,
            Use = use ?? default,
            Planned = planned,
            SharesRound = sharesRound || count > 1,
            Home = slot.Home ?? returnsTo,
            Around = placed.Around(slot),
            Siblings = siblings,
            CountsConstraints = rules.CountsConstraints(slot),
            IsRepeated = isGang || lot.FruitlessRounds > 0,
            WhyNot = Both(distrust.At(now), slot.Claims?.ObjectionsTo(slot)),
        };

        // The wait for a silent node would make the bids outdated again.
        if (pods[0].Declines > 0 && !lot.IsRetry) search = search with { WhyNot = Both(search.WhyNot, WhySuspect) };
        var invitation = candidates.Choose(search);
        var mayEvict = !isGang && MayEvict(lot, slot, invitation);
        if (mayEvict && returnsTo is null) invitation = candidates.ChooseToEvict(slot, search, invitation);
        if (!isGang && (returnsTo is not null || !invitation.LooksFeasible) && wakes.LastNodeOf(slot) is { IsLive: true } last
            && slot.MayGoTo(last.Id))
        {
            // Callers are waiting, so it takes its capacity back without a failed round.
            mayEvict = true;
            invitation = new Invitation(
                [.. invitation.Nodes.Union([last.Id])], invitation.PassedOver.RemoveAll(other => other.Node == last.Id), true, true);
        }
        foreach (var node in invitation.LooksFeasible ? invitation.Nodes.Take(pods.Count) : [])
            planned[node] = planned.GetValueOrDefault(node) + search.Weight;

        // A node that did not answer an award may have accepted it all the same.
        var point = ring.PointOf(slot);
        var earlierWinners = pods.Select(pod => pod.Node).Where(node => node != NodeId.None && members.Find(node) is { IsLive: true });
        var consulted = slot.Home is null ? ring.ToConsult(point, now.Monotonic).Select(member => member.Id).Concat(earlierWinners) : [];
        var request = RequestedLot.Of(pods.ConvertAll(pod => pod.Run), mayEvict) with { Use = use };
        return new PlannedLot(request, invitation, point, members.RankOfSelf(point))
        {
            Consulted = consulted.Any() ? [.. consulted.Except(invitation.Nodes)] : [],
            Siblings = siblings,
            IsRetry = lot.IsRetry,
            HasHome = slot.Home is not null,
        };
    }

    /// <summary>
    /// Others are evicted only where the pod fits nowhere: after a failed round, if no node looks feasible. Nodes that do may still reject
    /// it for what gossip does not show, such as host rules; then all of them must have been asked, or four rounds' width.
    /// </summary>
    bool MayEvict(Lot lot, Slot slot, Invitation invitation) =>
        slots.LeastPriority < slots.PriorityOf(slot) && slots.MayPreempt(slot)
        && lot.FruitlessRounds > (invitation.IsComplete ? 0 : 3);

    /// <summary>Where a pod's siblings are, including this node's awards that are not in the tables yet.</summary>
    /// <param name="known">Those of the round's earlier lots, by workload.</param>
    Siblings? SiblingsOf(Slot slot, Dictionary<Uid, List<Siblings>> known)
    {
        if (!rules.SpreadsByDefault(slot) || slots.Objects.Find(slot.Id.Workload) is not { Slots.Count: > 1 } workload) return null;
        // Instances come one at a time, and each round would count them all. So many are spread by their hosts' own counts.
        if (slot.Instance is not null && workload.Slots.Count > Chunk.Size) return null;
        var ofWorkload = CollectionsMarshal.GetValueRefOrAddDefault(known, slot.Id.Workload, out _) ??= [];
        if (ofWorkload.Find(counted => counted.Includes(slot.Id)) is { } shared) return shared;

        var siblings = new Siblings(slot);
        foreach (var other in workload.Slots)
            if (other.IsDesired && siblings.Includes(other.Id) && NodeOf(other) is { } node)
                siblings.Set(other.Id, node, Siblings.ZoneOf(slots.SettingsOf(node).Labels));
        ofWorkload.Add(siblings);
        return siblings;
    }

    NodeId? NodeOf(Slot slot)
    {
        var pod = open.Find(slot.Id);
        if (pod is { Stage: not AuctionStage.Waiting }) return pod.Node;
        foreach (var placement in slot.Admissions)
            if (slot.Counts(placement) && !placement.Status.HasEnded && members.Find(placement.Node) is { HasPods: true })
                return placement.Node;
        return null;
    }

    string? WhySuspect(NodeId node) => members.Find(node) is { State: MemberState.Suspect } ? "does not respond" : null;

    static Func<NodeId, string?>? Both(Func<NodeId, string?>? one, Func<NodeId, string?>? other) =>
        one is null ? other : other is null ? one : node => one(node) ?? other(node);
}
