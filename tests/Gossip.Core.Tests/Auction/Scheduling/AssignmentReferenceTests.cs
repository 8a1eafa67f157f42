using FsCheck.Xunit;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>
/// A2: every award is the one that a naive scheduler makes, which scores each node anew for each pod. It covers requests, load, host ports,
/// taints, zones, last resorts and the default spread, but not preemption, gangs or rules between pods.
/// </summary>
public class AssignmentReferenceTests
{
    sealed record Placed(LotBids Lot, PodRun Run, BiddingNode Node);

    sealed record Choice(BiddingNode Node, NodeFacts Facts, bool IsLastResort, int Cpu, int Memory);

    [Property(MaxTest = 500)]
    public void Every_award_is_that_of_the_reference(ulong seed, int more)
    {
        var random = new RandomStream(StableHash.Mix(seed, (ulong)more));
        var nodes = Enumerable.Range(1, 1 + random.Below(8)).Select(id => AnyNode(id, random)).ToArray();
        var lots = Enumerable.Range(1, 1 + random.Below(6)).Select(workload => AnyLot(workload, nodes, random)).ToArray();
        List<Placed> expected = [];
        foreach (var lot in lots)
            foreach (var pod in lot.Pods)
                if (Choose(lot, pod.Run, expected) is { } node) expected.Add(new Placed(lot, pod.Run, node));

        var awards = Assignment.Of([.. lots], SchedulingRules.Default).SelectMany(result => result.Awards);
        Assert.Equal(expected.Select(one => (one.Run, one.Node.Id)), awards.Select(award => (award.Run, award.Node)));
    }

    static BiddingNode? Choose(LotBids lot, PodRun run, List<Placed> placed)
    {
        var pod = lot.Template;
        var ranked = (
            from offer in lot.Offers
            let here = placed.Where(one => one.Node == offer.Node).Select(one => one.Lot).ToArray()
            let facts = here.Aggregate(offer.Node.Facts, With) with { PodUse = lot.Use, OfWorkload = here.Count(one => one == lot) }
            where (facts.Free - pod.Requests).IsWhole && (pod.HostPorts.IsEmpty || here.All(one => one.Template.HostPorts.IsEmpty))
            let use = facts.UseWithPod()!.Value
            orderby offer.Bid.IsLastResort, Scoring.Score(pod, facts) descending, facts.WeightWith(pod).Mean,
                BidOrder.TieBreak(BidOrder.Seed(run), offer.Node.Id) descending
            select new Choice(offer.Node, facts, offer.Bid.IsLastResort, use.Cpu, use.Memory)).ToList();
        if (lot.Siblings is null || ranked is not [var best, ..]) return ranked.FirstOrDefault()?.Node;

        var suitable = ranked.FindAll(one => one.IsLastResort == best.IsLastResort && one.Facts.Taints.Length <= best.Facts.Taints.Length);
        var calmest = suitable.MinBy(one => (one.Cpu + one.Memory, one.Cpu))!;
        return suitable.Where(one => !IsPassedOver(one.Cpu, calmest.Cpu) && !IsPassedOver(one.Memory, calmest.Memory))
            .OrderBy(one => one.Facts.OfWorkload)
            .ThenBy(one => placed.Count(other => other.Lot == lot && ZoneOf(other.Node) == ZoneOf(one.Node))).First().Node;
    }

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
        var slot = new Slot { Id = first, Workload = new ObjectName("Deployment", "default", "app"), Template = template };
        return new LotBids(template, 0, [.. pods], [.. offers]) { Use = use, Siblings = random.Chance(0.6) ? new Siblings(slot) : null };
    }
}
