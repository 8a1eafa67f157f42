using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// A2: the awards follow from the bids, and not from their order. Each pod goes to a node that offered to take it, within the capacity of
/// that bid. The round's first pod goes to the best bid: the least cost to others, then the highest bid of a host app, then the greatest
/// score, then the emptier node, then the hash of pod, epoch and node; or to a node with fewer siblings. Without preferences, the siblings
/// end up even. Overloaded nodes and last resorts may be passed over, and so may a node with fewer siblings for a preferred one. A lost pod
/// may pass over the nodes outside its zone.
/// </summary>
internal sealed class WinnerChecker(World world) : Checker(world, "A2")
{
    static readonly string[] Preferences = ["node-affinity", "preferred-taints", "fragmentation"];

    readonly ClosedRounds closed = new();

    public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (closed.Take(from, kind, body) is not { } round) return;
        var winners = new Dictionary<PodRun, NodeId>();
        foreach (var (node, award) in round.Awards)
        {
            CheckOffered(from, round, node, award);
            foreach (var (run, _) in award.Pods)
                if (!winners.TryAdd(run, node)) Violated(from, $"awards {run} twice in one round");
        }
        if (winners.Count > 1) World.Sometimes.Count("one round places several pods");

        // Later lots depend on what earlier ones took.
        var lot = round.Plan.Lots[0];
        if (!winners.TryGetValue(lot.Request.First, out var winner)) return;
        if (from.Machine!.Slots.Find(lot.Request.First.Pod) is not { } slot) return;
        var offers = round.BidsFor(0).Where(one => IsEligible(from, round, one.Node, one.Bid, slot)).ToArray();
        World.Sometimes.Count(offers.Length > 1 ? "several nodes bid" : "one node bids");
        if (slot.Rules is null || winners.Count == 1 && !slot.Rules.IsHard && !slot.Rules.IsSoft) CheckFirst(from, round, offers, winner);
        if (slot.Rules is null && round.Plan.Lots.Length == 1 && !HasPreferences(from, slot, offers)) CheckEven(from, round, offers, slot);
    }

    void CheckOffered(SimNode auctioneer, Round round, NodeId node, in AwardRequest award)
    {
        var request = round.Plan.Requests[node].Message;
        var bid = round.Bids[node];
        var free = bid.Free;
        foreach (var (run, won) in award.Pods)
        {
            var offer = request.Lots.Zip(bid.Lots).FirstOrDefault(one => one.First.Contains(run)).Second;
            if (offer is not { IsOffer: true } || offer.Except.Any(pod => pod.Pod == run.Pod.Key)
                || won.FitNowhere != offer.Evicts is not null)
                Violated(auctioneer, $"awards {run} to {NameOf(node)}, which made no such offer");
            if (won.FitNowhere || auctioneer.Machine!.Slots.Find(run.Pod) is not { Template.Requests: var requests }) continue;
            if (!ResourceFilter.Fits(requests, free)) Violated(auctioneer, $"awards {NameOf(node)} more than it bid, with {run}");
            free -= requests;
        }
    }

    void CheckFirst(SimNode auctioneer, Round round, (NodeId Node, LotBid Bid)[] offers, NodeId winner)
    {
        var lot = round.Plan.Lots[0];
        var run = lot.Request.First;
        if (Array.Find(offers, one => one.Node == winner) is not { Bid: not null } won) return;
        foreach (var (node, bid) in offers.Where(other => other.Bid is { Evicts: null, IsLastResort: false }))
            if ((bid.HostBid ?? 0) > (won.Bid.HostBid ?? 0))
                Violated(auctioneer, $"awards {run} to {NameOf(winner)}, and the rules of {NameOf(node)} bid more");
        offers = Array.FindAll(offers, other => (other.Bid.HostBid ?? 0) >= (won.Bid.HostBid ?? 0) || other.Bid.Evicts is not null);
        var lostZone = lot.LostZones?.GetValueOrDefault(run.Pod);
        var staysInZone = won.Bid.Evicts is null && ZoneOf(auctioneer, winner) == lostZone;
        foreach (var other in offers.Where(other => !staysInZone || ZoneOf(auctioneer, other.Node) == lostZone))
            if (Beats(run, other, won, Fullness) && !MayBePassedOver(round, other.Node, other.Bid, won: 0)
                && (won.Bid.Evicts is not null || CrowdingOf(other.Node) <= CrowdingOf(winner) && !YieldsToPreference(other)))
                Violated(auctioneer, $"awards {run} to {NameOf(winner)}, and {NameOf(other.Node)} bid more");

        bool YieldsToPreference((NodeId Node, LotBid Bid) other) =>
            lot.Siblings is not null && other.Bid.OfWorkload < won.Bid.OfWorkload && IsPreferred(won.Bid.Parts, other.Bid.Parts);

        int Fullness(NodeId node)
        {
            var size = Load.Of(World.NodeOf(node)!.Config.Card.Allocatable);
            var weight = Load.Max(lot.Request.Use, Load.Of(auctioneer.Machine!.Slots.Find(run.Pod)!.Template.Requests));
            var taken = size - Load.Of(round.Bids[node].Free) + round.Bids[node].Load.Unrequested + weight;
            return auctioneer.Machine.Typical.HaveDevices ? 0 : taken.SharesOf(size).Mean;
        }

        Crowding CrowdingOf(NodeId node) => lot.Siblings?.CrowdingOf(run.Pod, node, ZoneOf(auctioneer, node), 0) ?? default;
    }

    static string ZoneOf(SimNode auctioneer, NodeId node) => Siblings.ZoneOf(auctioneer.Machine!.Slots.SettingsOf(node).Labels);

    void CheckEven(SimNode auctioneer, Round round, (NodeId Node, LotBid Bid)[] offers, Slot slot)
    {
        if (round.Plan.Lots[0].Siblings is not { } siblings || !slot.Template.HostPorts.IsDefaultOrEmpty) return;
        int Won(NodeId node) => round.Awards.TryGetValue(node, out var award) ? award.Pods.Length : 0;
        bool StaysInZone(NodeId winner) => round.Awards[winner].Pods
            .Any(pod => round.Plan.Lots[0].LostZones?.GetValueOrDefault(pod.Run.Pod) == ZoneOf(auctioneer, winner));
        foreach (var (node, bid) in offers)
        {
            var rivals = round.Awards.Keys.Where(winner => !StaysInZone(winner) || ZoneOf(auctioneer, winner) == ZoneOf(auctioneer, node));
            var most = rivals.Select(winner => siblings.On(winner) + Won(winner)).DefaultIfEmpty().Max();
            var left = Enumerable.Range(0, Won(node)).Aggregate(round.Bids[node].Free, (free, _) => free - slot.Template.Requests);
            if (bid is { Evicts: null, Except.IsEmpty: true } && siblings.On(node) + Won(node) + 1 < most
                && ResourceFilter.Fits(slot.Template, left) && !MayBePassedOver(round, node, bid, Won(node)))
                Violated(auctioneer, $"gives a node {most} replicas of {slot.Workload.Name}, and {NameOf(node)} has room and two fewer");
        }
    }

    bool MayBePassedOver(Round round, NodeId node, LotBid bid, int won) => bid.IsLastResort
        || Enumerable.Repeat(round.Plan.Lots[0].Request.Use, won + 1).Aggregate(round.Bids[node].Load.Used, (sum, use) => sum + use)
            ?.SharesOf(Load.Of(World.NodeOf(node)!.Config.Card.Allocatable)).Max > Shares.Overloaded;

    static bool IsEligible(SimNode auctioneer, Round round, NodeId node, LotBid bid, Slot slot) =>
        bid.IsOffer && !round.Plan.Lots[0].Consulted.Contains(node) && !bid.Except.Any(pod => pod.Pod == slot.Id.Key)
        && auctioneer.Machine!.Members.Find(node) is { IsLive: true }
        && (bid.Score <= Scoring.Greatest || auctioneer.Machine.Typical.HaveDevices)
        && (bid.Evicts is not null || ResourceFilter.Fits(slot.Template, round.Bids[node].Free));

    static bool HasPreferences(SimNode auctioneer, Slot slot, (NodeId Node, LotBid Bid)[] offers) =>
        auctioneer.Machine!.Typical.HaveDevices || !slot.Template.NodeAffinity.Preferred.IsEmpty
        || offers.Any(one => one.Bid.HostBid is not null || one.Bid.HostScore > 0)
        || offers.SelectMany(one => auctioneer.Machine.Slots.SettingsOf(one.Node).Taints)
            .Any(taint => taint.Effect == TaintEffect.PreferNoSchedule);

    static bool IsPreferred(ScoreParts one, ScoreParts other) =>
        Array.Exists(Preferences, score => ValueOf(score, one) > ValueOf(score, other));

    /// <summary>A bid leaves out the scores that are full.</summary>
    static int ValueOf(string score, ScoreParts parts) => Enumerable.Range(0, parts.Count)
        .Where(at => ScoreNames.Of(parts[at].Number) == score).Select(at => parts[at].Value).FirstOrDefault(Scoring.Greatest);

    static bool Beats(PodRun run, (NodeId Node, LotBid Bid) one, (NodeId Node, LotBid Bid) other, Func<NodeId, int> fullness)
    {
        if (one.Bid.Evicts is null != other.Bid.Evicts is null) return one.Bid.Evicts is null;
        if (one.Bid.IsLastResort != other.Bid.IsLastResort) return other.Bid.IsLastResort;
        if (one.Bid.Evicts?.CompareTo(other.Bid.Evicts) is { } byCost and not 0) return byCost < 0;
        if (one.Bid.Score != other.Bid.Score) return one.Bid.Score > other.Bid.Score;
        if (one.Bid.Evicts is null && fullness(one.Node) != fullness(other.Node)) return fullness(one.Node) < fullness(other.Node);
        return (Tie(run, one.Node), one.Node.Value).CompareTo((Tie(run, other.Node), other.Node.Value)) > 0;
    }

    static ulong Tie(PodRun run, NodeId node) => StableHash.Mix(StableHash.Mix(run.Pod.Hash(), run.Epoch.Value), node.Value);

    string? NameOf(NodeId node) => World.NodeOf(node)?.Config.Card.Name;
}
