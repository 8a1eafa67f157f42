using FsCheck.Xunit;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;
using Gossip.Core.Tests.Tables.Topology;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>A2: every award is the one that a naive scheduler makes, which filters and scores each node anew for each pod.</summary>
public class AssignmentReferenceTests
{
    sealed record Placed(LotBids Lot, PodRun Run, BiddingNode Node, bool Evicts = false);

    sealed record Choice(BiddingNode Node, NodeFacts Facts, bool IsLastResort, int Cpu, int Memory);

    /// <summary>Covers requests, load, host ports, taints, zones, last resorts, the default spread, gangs and preemption.</summary>
    [Property(MaxTest = 500)]
    public void Every_award_is_that_of_the_reference(ulong seed, int more)
    {
        var random = new RandomStream(StableHash.Mix(seed, (ulong)more));
        var nodes = Enumerable.Range(1, 1 + random.Below(8)).Select(id => AnyNode(id, random)).ToArray();
        var groups = Enumerable.Range(1, 1 + random.Below(6)).Select(number => AnyGroup(2 * number, nodes, random)).ToArray();

        List<Placed> expected = [];
        foreach (var group in groups)
        {
            List<Placed> trial = [.. expected];
            foreach (var lot in group)
                foreach (var pod in lot.Pods)
                    if (Choose(lot, pod.Run, trial) is { } node) trial.Add(new Placed(lot, pod.Run, node));
                    else if (ChooseToEvict(lot, trial) is { } full) trial.Add(new Placed(lot, pod.Run, full, Evicts: true));
            if (trial.Count - expected.Count >= (group[0].Gang?.Pods ?? 0)) expected = trial;
        }

        var awards = Assignment.Of([.. groups.SelectMany(lots => lots)], SchedulingRules.Default).SelectMany(result => result.Awards);
        Assert.Equal(expected.Select(one => (one.Run, one.Node.Id)), awards.Select(award => (award.Run, award.Node)));
    }

    /// <summary>The reference writes each award to the tables before it looks at the next pod.</summary>
    [Property(MaxTest = 100)]
    public void Every_award_under_rules_between_pods_is_that_of_the_reference(ulong seed, int more)
    {
        var random = new RandomStream(StableHash.Mix(seed, (ulong)more));
        var near = new Neighbourhood();
        var workloads = Enumerable.Range(0, 1 + random.Below(4)).Select(app => near.Cluster.Create($"app{app}", 1 + random.Below(4), $$"""
            {"metadata":{"labels":{"app":"app{{app}}"} },"spec":{ {{AnyRule(random)}},"runtimeClassName":"process",
            "containers":[{"name":"a","resources":{"requests":{"cpu":"300m"} } }]} }
            """).Uid).ToArray();
        var nodes = near.Cluster.Members.Live.ToArray().Select(member => new BiddingNode(
            member.Id, AnyNode(1, random).Facts with { Name = member.Name, Labels = near.Slots.SettingsOf(member.Id).Labels })).ToArray();
        var lots = (
            from workload in workloads
            let slots = Array.FindAll(near.Cluster.Wanted, slot => slot.Id.Workload == workload)
            let pods = Array.ConvertAll(slots, slot => new LotPod(new PodRun(slot.Id, Epoch.First), near.Cluster.Placed.Around(slot)))
            let offers = nodes.Select(node => OfferOf(node, slots[0].Template, pods[0]))
            select new LotBids(slots[0].Template, 0, [.. pods], [.. offers])).ToArray();
        var awards = Assignment.Of([.. lots], SchedulingRules.Default).SelectMany(result => result.Awards);

        // An award may not count on the round's others to raise the emptiest domain.
        var leastAtStart = lots.SelectMany(lot => lot.Pods[0].Around.Rules?.Spread ?? []).Select(rule => rule.Tally).Distinct()
            .ToDictionary(tally => tally, tally => tally.Least);
        bool MustWait(LotPod pod, BiddingNode node) => (pod.Around.Rules?.Spread ?? []).Any(rule => rule.Says.IsHard
            && rule.Tally.Count(node.Facts.Labels[rule.Tally.TopologyKey]!) + rule.Self - leastAtStart[rule.Tally] > rule.Says.MaxSkew);

        List<Placed> expected = [];
        foreach (var lot in lots)
            foreach (var pod in lot.Pods)
            {
                if (Choose(lot, pod.Run, expected, pod.Around) is not { } node || MustWait(pod, node)) break;
                expected.Add(new Placed(lot, pod.Run, node));
                near.Cluster.Admit(near.Slots.Find(pod.Run.Pod)!, node.Facts.Name);
            }

        Assert.Equal(expected.Select(one => (one.Run, one.Node.Id)), awards.Select(award => (award.Run, award.Node)));
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    /// <summary>The shortlist breaks ties in another way, so this compares what the nodes are worth to the pod.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void Among_many_offers_every_award_is_as_good_as_that_of_the_reference(int seed)
    {
        var lot = LargeLot(nodes: 100, pods: 120, new RandomStream((ulong)seed));
        List<Placed> placed = [];

        var awards = Assignment.Of([lot], SchedulingRules.Default)[0].Awards;

        foreach (var award in awards)
        {
            var winner = lot.Offers.Single(offer => offer.Node.Id == award.Node).Node;
            Assert.Equal(WorthOf(Choose(lot, award.Run, placed)!), WorthOf(winner));
            placed.Add(new Placed(lot, award.Run, winner));
        }
        if (awards.Length < lot.Pods.Length) Assert.Null(Choose(lot, lot.Pods[awards.Length].Run, placed));

        (int Replicas, int Taints, int Score) WorthOf(BiddingNode node)
        {
            var here = placed.Where(one => one.Node == node).Select(one => one.Lot).ToArray();
            var facts = here.Aggregate(node.Facts, With) with { PodUse = lot.Use, OfWorkload = here.Length };
            var score = Scoring.Score(lot.Template, facts);
            return lot.Siblings is null ? (0, 0, score) : (here.Length, facts.Taints.Length, score);
        }
    }

    [Theory, InlineData(100), InlineData(2000)]
    public void A_pod_is_compared_with_few_offers_however_many_there_are(int nodes)
    {
        var lot = LargeLot(nodes, pods: 50, new RandomStream(1));
        var ledger = new RoundLedger();
        var ranking = new OfferRanking(lot, ledger, SchedulingRules.Default);
        foreach (var pod in lot.Pods)
        {
            var best = ranking.Choose(pod, mayEvict: false)!;
            ledger.Add(lot, pod, best.Node, best.Bid);
        }
        // Three of each group: three zones, each with or without a taint, an overload and a last resort.
        Assert.InRange((ranking.Compared - lot.Offers.Length) / 50, 1, 3 * 24 + 1);
    }

    static LotBids LargeLot(int nodes, int pods, RandomStream random)
    {
        var lot = AnyLot(2, [.. Enumerable.Range(1, nodes).Select(id => AnyNode(id, random))], random);
        var runs = Enumerable.Range(0, pods).Select(key => new PodRun(lot.Pods[0].Run.Pod with { Key = key }, Epoch.First));
        return lot with { Pods = [.. runs.Select(run => new LotPod(run))] };
    }

    static BiddingNode? Choose(LotBids lot, PodRun run, List<Placed> placed, Surroundings around = default)
    {
        var pod = lot.Template;
        var ranked = (
            from offer in lot.Offers
            where offer.Bid.Evicts is null && !placed.Exists(one => one.Node == offer.Node && one.Evicts)
            let here = placed.Where(one => one.Node == offer.Node).Select(one => one.Lot).ToArray()
            let filled = here.Aggregate(offer.Node.Facts, With)
            let facts = filled with { PodUse = lot.Use, OfWorkload = here.Count(one => one == lot), Around = around }
            where (facts.Free - pod.Requests).IsWhole && (pod.HostPorts.IsEmpty || here.All(one => one.Template.HostPorts.IsEmpty))
            where Neighbourhood.WhyNot(pod, facts) is null
            let use = facts.UseWithPod()!.Value
            orderby offer.Bid.IsLastResort, Scoring.Score(pod, facts) descending, facts.WeightWith(pod).Mean,
                BidOrder.TieBreak(BidOrder.Seed(run), offer.Node.Id) descending
            select new Choice(offer.Node, facts, offer.Bid.IsLastResort, use.Cpu, use.Memory)).ToList();
        if (lot.Siblings is null || ranked is not [var best, ..]) return ranked.FirstOrDefault()?.Node;

        best = ranked.Find(one => one.IsLastResort == best.IsLastResort && one.Facts.Taints.Length < best.Facts.Taints.Length
            && WithoutSpread(pod, one.Facts) > WithoutSpread(pod, best.Facts)) ?? best;
        var suitable = ranked.FindAll(one => one.IsLastResort == best.IsLastResort && one.Facts.Taints.Length <= best.Facts.Taints.Length);
        var calmest = suitable.MinBy(one => (one.Cpu + one.Memory, one.Cpu))!;
        return suitable.Where(one => !IsPassedOver(one.Cpu, calmest.Cpu) && !IsPassedOver(one.Memory, calmest.Memory))
            .OrderBy(one => one.Facts.OfWorkload)
            .ThenBy(one => placed.Count(other => other.Lot == lot && ZoneOf(other.Node) == ZoneOf(one.Node))).First().Node;
    }

    /// <summary>A node evicts for one pod of a round. Dearer victims wait until the nodes that have won pods can bid again.</summary>
    static BiddingNode? ChooseToEvict(LotBids lot, List<Placed> placed)
    {
        if (lot.Gang is not null || placed.Exists(one => one.Lot == lot && !one.Evicts)) return null;
        var cheapest = lot.Offers.Where(offer => offer.Bid.Evicts is not null)
            .GroupBy(offer => (offer.Bid.Evicts!.Violations, offer.Bid.Evicts.Greatest)).MinBy(alike => alike.Key);
        return cheapest?.OrderBy(offer => offer.Bid.Evicts!.Sum).ThenByDescending(offer => offer.Bid.Evicts!.Since.Value)
            .Select(offer => offer.Node).FirstOrDefault(node => !placed.Exists(one => one.Node == node));
    }

    static LotOffer OfferOf(BiddingNode node, PodTemplate template, LotPod pod)
    {
        var score = SchedulingRules.Default.Score(template, node.Facts with { Around = pod.Around }, 0, out var parts);
        return new LotOffer(node, LotBid.Of(score) with { Parts = parts });
    }

    static string AnyRule(RandomStream random)
    {
        var app = $"app{random.Below(3)}";
        var key = random.Chance(0.5) ? Neighbourhood.Zone : "kubernetes.io/hostname";
        return random.Below(6) switch
        {
            0 => Neighbourhood.Near(app, key),
            1 => Neighbourhood.Apart(app, key),
            2 => Neighbourhood.Spread(app, key: key),
            3 => Neighbourhood.Spread(app, key: key, otherwise: "ScheduleAnyway"),
            var kind => $$"""
                "affinity":{"pod{{(kind == 4 ? "" : "Anti")}}Affinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":50,
                "podAffinityTerm":{"topologyKey":"{{key}}","labelSelector":{"matchLabels":{"app":"{{app}}"} } } }]} }
                """,
        };
    }

    /// <summary>One lot, or the two of a gang.</summary>
    static LotBids[] AnyGroup(int workload, BiddingNode[] nodes, RandomStream random)
    {
        var lot = AnyLot(workload, nodes, random);
        if (random.Chance(0.2))
        {
            var gang = new GangNeed(1 + random.Below(12));
            return [lot with { Gang = gang }, AnyLot(workload + 1, nodes, random) with { Gang = gang }];
        }
        return [random.Chance(0.3) ? lot with { Offers = [.. lot.Offers.Select(MayEvict)] } : lot];

        LotOffer MayEvict(LotOffer offer) => random.Chance(0.15) ? offer : new(offer.Node, LotBid.Of(offer.Bid.Score) with
        {
            Evicts = new PreemptionCost(random.Below(2), random.Below(2), random.Below(3), 1, new Stamp(offer.Node.Id.Value)),
        });
    }

    static int WithoutSpread(PodTemplate pod, NodeFacts node) =>
        Scoring.Score(pod, node) + SchedulingRules.Default.SpreadPenalty(node.OfWorkload);

    static bool IsPassedOver(int share, int calmest) => share > 900 && share - calmest >= 250;

    static string ZoneOf(BiddingNode node) => Siblings.ZoneOf(node.Facts.Labels);

    static NodeFacts With(NodeFacts node, LotBids pod) =>
        node with { Free = node.Free - pod.Template.Requests, Load = node.Load.With(pod.Use, pod.Template.Requests) };

    static Load AnyLoad(int max, RandomStream random) => new(max / 4 * random.Below(5), (long)(max / 4 * random.Below(5)) << 20);

    static BiddingNode AnyNode(int id, RandomStream random)
    {
        var size = 1000 << random.Below(3);
        var used = AnyLoad(size, random);
        return new BiddingNode(new NodeId((ulong)id), Some.Node with
        {
            Labels = Labels.Of((Siblings.ZoneLabel, $"z{random.Below(3)}")),
            Taints = random.Chance(0.2) ? [new Taint("old", "", TaintEffect.PreferNoSchedule)] : [],
            Allocatable = Some.Room(size, size, 12),
            Free = Some.Room(size >> random.Below(2), size, 12),
            Load = new NodeLoad(used, used),
        });
    }

    static LotBids AnyLot(int workload, BiddingNode[] nodes, RandomStream random)
    {
        var use = AnyLoad(400, random);
        var template = Some.Template with
        {
            Requests = Some.Room(200 * random.Below(4), 200 * random.Below(4)),
            HostPorts = random.Chance(0.2) ? [new HostPort(80, PortProtocol.Tcp)] : [],
        };
        var first = new PodId(new Uid(1, (ulong)workload), 0, template.Hash);
        var pods = Enumerable.Range(0, 1 + random.Below(10)).Select(key => new LotPod(new PodRun(first with { Key = key }, Epoch.First)));
        var offers = nodes.Where(_ => random.Chance(0.8)).Select(node => new LotOffer(
            node, LotBid.Of(Scoring.Score(template, node.Facts with { PodUse = use })) with { IsLastResort = random.Chance(0.15) }));
        var slot = new Slot(first, new ObjectName("Deployment", "default", "app"), template);
        return new LotBids(template, 0, [.. pods], [.. offers]) { Use = use, Siblings = random.Chance(0.6) ? new Siblings(slot) : null };
    }
}
