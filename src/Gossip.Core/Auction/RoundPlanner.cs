using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Scheduling;

/// <summary>Makes the plan of a round: for each lot whom to invite, and whether it may evict.</summary>
sealed class RoundPlanner(
    SchedulingRules rules, SlotTable slots, PlacedPods placed, IMemberList members, OpenPods open, AuctionRing ring, Candidates candidates,
    Distrust distrust, UseEstimates estimates, WakePlacement wakes, ReservationPlanner reservations, NodeTimings timings)
{
    const string OlderPodsFirst = "its free capacity goes to older pods first";

    /// <inheritdoc cref="Search.Planned"/>
    readonly Dictionary<NodeId, Load> planned = [];

    /// <param name="slowdown">See <see cref="RoundPacer.Slowdown"/>.</param>
    public RoundPlan Plan(ulong number, List<DueLot> due, int slowdown, LotSchedule schedule, Now now)
    {
        planned.Clear();
        reservations.BeginRound();
        var podsByWorkload = due.AggregateBy(lot => lot.Lot.Key.Workload, 0, (sum, lot) => sum + lot.Pods.Count).ToDictionary();
        var lots = due.Select(lot => Plan(
            lot, SiblingsOf(lot.Sample), podsByWorkload[lot.Lot.Key.Workload], sharesRound: due.Count > 1, schedule, now))
            .ToImmutableArray();
        open.Siblings.OnPlanned();

        var lotsByNode = new Dictionary<NodeId, List<int>>();
        for (var lot = 0; lot < lots.Length; lot++)
            foreach (var node in lots[lot].Invitation.Nodes.Concat(lots[lot].Consulted))
                (CollectionsMarshal.GetValueRefOrAddDefault(lotsByNode, node, out _) ??= []).Add(lot);
        var timeouts = RoundTimeouts.Of(timings, members, lotsByNode.Keys, due.Sum(lot => lot.Pods.Count), slowdown);
        var requests = lotsByNode.OrderBy(asked => asked.Key.Value).ToDictionary(
            asked => asked.Key,
            asked => RequestTo(members.Find(asked.Key)!, asked.Value));
        return new RoundPlan(number, due[0].Lot.Namespace, now.Monotonic, timeouts, lots, requests);

        NodeRequest RequestTo(Member node, List<int> asked)
        {
            var isCurrent = Gates.ReadsRatings(node.Release);
            var requested = asked.Select(lot => lots[lot].Request);
            if (!isCurrent) requested = requested.Select(lot => lot with { RatedFor = TimeSpan.Zero, ReservedOn = NodeId.None });
            var message = new BidRequest(number, timeouts.Validity, [.. requested]) { AsksAgain = isCurrent };
            return new NodeRequest(node.Address, message, [.. asked]);
        }
    }

    PlannedLot Plan(DueLot due, Siblings? siblings, int ofWorkload, bool sharesRound, LotSchedule schedule, Now now)
    {
        var (lot, slot, pods) = due;
        var isGang = schedule.DemandOf(slot) is not null;

        // Pods with claims are lots of one, but like a gang's they compete for the same few nodes.
        var competing = Math.Max(ofWorkload, schedule.DemandOf(slot)?.Lacks ?? 0);
        var count = Math.Max(pods.Count, Math.Min(competing, Candidates.MaxExactNodes / 2));
        var use = estimates.Of(slot);
        var returnsTo = wakes.ReturnsTo(slot, lot.IsRetry);
        var search = new Search(slot.Template, pods[0].Run, Candidates.Width(members.Live.Length, lot.EmptyRounds + lot.Widenings, count))
        {
            Pods = count,
            Use = use,
            Planned = planned,
            SharesRound = sharesRound || count > 1,
            Home = slot.Home ?? returnsTo,
            Around = placed.Around(slot),
            Siblings = siblings,
            CountsConstraints = rules.CountsConstraints(slot),
            IsRepeated = isGang || lot is { FruitlessRounds: > 0, HasMovedUp: false },
            WhyNot = Both(distrust.At(now), slot.Claims?.ObjectionsTo(slot)),
        };

        // The wait for a silent node would make the bids outdated again.
        if (pods[0].Declines > 0 && !lot.IsRetry) search = search with { WhyNot = Both(search.WhyNot, WhySuspect) };
        var invitation = due.NodesAhead is { } ahead ? ChooseBehind(search, ahead) : candidates.Choose(search);
        var isRated = open.Rules.Rate(slot);
        if (isRated && invitation.LooksFeasible && search.Home is null)
            invitation = candidates.WithRaters(invitation, Barring(search, due.NodesAhead), RuleNames.BitsOf(slot));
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
        if (slot.Instance is not null && invitation.LooksFeasible && due.NodesAhead is null)
            invitation = WithPreferredHosts(invitation, pods, now);
        var lostZones = invitation.LooksFeasible && search.Home is null && due.NodesAhead is null ? LostZonesOf(pods) : null;
        if (lostZones is not null) invitation = WithNodesOf(lostZones, invitation, search);
        foreach (var node in invitation.LooksFeasible ? invitation.Nodes.Take(pods.Count) : [])
            planned[node] = planned.GetValueOrDefault(node) + search.Weight;

        var mayWait = due.IsNextInLine || lot.Line is null && (lot.IsRetry || !invitation.LooksFeasible);
        if (mayWait && due.NodesAhead is null) invitation = WithReservation(invitation, due, search);

        // A node that did not answer an award may have accepted it all the same.
        var point = ring.PointOf(slot);
        var earlierWinners = pods.Select(pod => pod.Node).Where(node => node != NodeId.None && members.Find(node) is { IsLive: true });
        var consulted = slot.Home is null ? ring.ToConsult(point, now.Monotonic).Select(member => member.Id).Concat(earlierWinners) : [];
        var request = RequestedLot.Of(pods.ConvertAll(pod => pod.Run), mayEvict) with
        {
            Use = use,
            RatedFor = now.Monotonic - lot.RatingWait?.Since ?? TimeSpan.Zero,
            ReservedOn = invitation.Nodes.Contains(lot.ReservedOn) ? lot.ReservedOn : NodeId.None,
        };
        return new PlannedLot(request, invitation, point, members.RankOfSelf(point))
        {
            Consulted = consulted.Any() ? [.. consulted.Except(invitation.Nodes)] : [],
            Siblings = siblings,
            LostZones = lostZones,
            IsRetry = lot.IsRetry,
            IsRated = isRated,
            HasHome = slot.Home is not null,
        };
    }

    /// <summary>The node that had the reservation before is invited too, so that it gives it up.</summary>
    Invitation WithReservation(Invitation invitation, DueLot due, in Search search)
    {
        var before = due.Lot.ReservedOn;
        reservations.Choose(due.Lot, due.Sample, search.WhyNot);
        HashSet<NodeId> nodes = [before, due.Lot.ReservedOn];
        nodes.RemoveWhere(node => members.Find(node) is not { IsLive: true } || !due.Sample.MayGoTo(node));
        return nodes.Count == 0 ? invitation : invitation.With(nodes);
    }

    /// <summary>For a lot behind others of its shape. A node that could not take it anyway keeps that as its reason.</summary>
    Invitation ChooseBehind(Search search, Predicate<NodeId> ahead)
    {
        var behind = Barring(search, node => ahead(node) && candidates.LooksFeasible(members.Find(node)!, search));
        return candidates.Choose(behind with { IsRepeated = false });
    }

    static Search Barring(in Search search, Predicate<NodeId>? ahead) =>
        ahead is null ? search : search with { WhyNot = Both(search.WhyNot, node => ahead(node) ? OlderPodsFirst : null) };

    Invitation WithPreferredHosts(Invitation invitation, List<OpenPod> pods, Now now)
    {
        ImmutableArray<NodeId> hosts = [.. pods.Select(pod => pod.PreferredHostIn(slots.Find(pod.Run.Pod)!)).Distinct().Where(MayBid)];
        return hosts.IsEmpty ? invitation : invitation with
        {
            Nodes = [.. hosts.Union(invitation.Nodes)],
            PassedOver = invitation.PassedOver.RemoveAll(other => hosts.Contains(other.Node)),
            PreferredHosts = hosts,
        };

        bool MayBid(NodeId node) =>
            members.Find(node) is { State: MemberState.Alive, Capacity.Unready: "" } && distrust.WhyNot(node, now) is null;
    }

    /// <inheritdoc cref="PlannedLot.LostZones"/>
    Dictionary<PodId, string>? LostZonesOf(List<OpenPod> pods)
    {
        Dictionary<PodId, string>? zones = null;
        foreach (var pod in pods)
        {
            // An instance goes where it is called or where there is capacity. A lost host's thousands would swamp its neighbour.
            if (slots.Find(pod.Run.Pod) is not { Instance: null, Facts.LastNode: var last }) continue;
            var isLost = members.Find(last) is { State: not MemberState.Alive } or { IsShuttingDown: true };
            if (isLost && ZoneOf(last) is { Length: > 0 } zone) (zones ??= [])[pod.Run.Pod] = zone;
        }
        return zones;
    }

    /// <summary>The best nodes of the whole cluster may include none of a zone, so each zone gets a search of its own.</summary>
    Invitation WithNodesOf(Dictionary<PodId, string> lostZones, Invitation invitation, Search search)
    {
        List<NodeId> near = [];
        foreach (var zone in lostZones.Values.Distinct().Order(StringComparer.Ordinal))
        {
            string? WhyNotNear(NodeId node) => ZoneOf(node) == zone ? WhySuspect(node) : "is in another zone";
            var inZone = candidates.Choose(search with { WhyNot = Both(WhyNotNear, search.WhyNot) });
            if (inZone.LooksFeasible) near.AddRange(inZone.Nodes);
        }
        return invitation with
        {
            Nodes = [.. near.Union(invitation.Nodes)],
            PassedOver = invitation.PassedOver.RemoveAll(other => near.Contains(other.Node)),
            PreferredHosts = [.. near],
        };
    }

    string ZoneOf(NodeId node) => Siblings.ZoneOf(slots.SettingsOf(node).Labels);

    /// <summary>
    /// Others are evicted only where the pod fits nowhere: after a failed round, if no node looks feasible. Nodes that do may still reject
    /// it for what gossip does not show, such as host rules; then all of them must have been asked, or four rounds' width.
    /// </summary>
    bool MayEvict(Lot lot, Slot slot, Invitation invitation) =>
        slots.LeastPriority < slots.PriorityOf(slot) && slots.MayPreempt(slot)
        && lot.FruitlessRounds > (invitation.IsComplete ? 0 : 3);

    /// <summary>Null for a pod that is not spread by them.</summary>
    Siblings? SiblingsOf(Slot slot)
    {
        if (!rules.SpreadsByDefault(slot) || slots.Objects.Find(slot.Id.Workload) is not { Slots.Count: > 1 } workload) return null;
        // Instances come one at a time, and each round would copy their counts. So many are spread by their hosts' own counts.
        if (slot.Instance is not null && workload.Slots.Count > Chunk.Size) return null;
        return open.Siblings.Of(slot, workload);
    }

    string? WhySuspect(NodeId node) => members.Find(node) is { State: MemberState.Suspect } ? "does not respond" : null;

    static Func<NodeId, string?>? Both(Func<NodeId, string?>? one, Func<NodeId, string?>? other) =>
        one is null ? other : other is null ? one : node => one(node) ?? other(node);
}
