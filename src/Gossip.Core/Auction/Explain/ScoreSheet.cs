using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Preemption;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Explain;

/// <summary>
/// What every node would bid for the pods of one template, in the auction's own order but over all nodes. What depends on
/// the node alone is looked at anew only when something was put on it since, so a thousand alike pods cost little more
/// than one; rules between pods are asked of those nodes only that would be the best so far.
/// </summary>
/// <param name="siblings">Where the workload's replicas are; the caller adds those that it places.</param>
sealed class ScoreSheet(Board board, Siblings siblings)
{
    const int Unfit = -1;

    readonly int[] scores = new int[board.Nodes.Length];
    readonly int[] fullness = new int[board.Nodes.Length];
    readonly long[] versions = new long[board.Nodes.Length];
    (long Version, PreemptionPlan? Plan)[] evictions = [];

    /// <summary>The node that would win; null when no node has room.</summary>
    public BoardNode? Best(Slot slot, out int score)
    {
        var (hard, soft) = (slot.Rules is { IsHard: true }, slot.Rules is { IsSoft: true });
        var seed = BidOrder.Seed(new PodRun(slot.Id, slot.NextEpoch));
        BoardNode? best = null;
        (int, ulong, ulong) tie = default;
        score = Unfit;
        for (var i = 0; i < scores.Length; i++)
        {
            var node = board.Nodes[i];
            if (slot.HasHomeOtherThan(node.Member.Id)) continue;
            if (versions[i] != node.Version || soft && scores[i] != Unfit)
            {
                var facts = board.Facts(node, slot);
                scores[i] = Filtering.PassesAlone(slot.Template, facts) ? Scoring.Score(slot.Template, facts) : Unfit;
                fullness[i] = SchedulingRules.Default.EvensLoad(facts.Typical) ? facts.WeightWith(slot.Template).Mean : 0;
                versions[i] = node.Version;
            }
            if (scores[i] < score || scores[i] == Unfit) continue;
            var itsTie = TieOf(i, seed);
            if (scores[i] == score && itsTie.CompareTo(tie) < 0) continue;
            if (hard && !Filtering.PassesNeighbours(slot.Template, board.Facts(node, slot))) continue;
            (best, score, tie) = (node, scores[i], itsTie);
        }
        if (best is null || !SchedulingRules.Default.SpreadsByDefault(slot)) return best;
        var chosen = LeastCrowded(slot, Array.IndexOf(board.Nodes, best));
        score = scores[chosen];
        return board.Nodes[chosen];
    }

    /// <summary>Of two equal scores, the greater of these wins.</summary>
    (int, ulong, ulong) TieOf(int node, ulong seed) =>
        (-fullness[node], BidOrder.TieBreak(seed, board.Nodes[node].Member.Id), board.Nodes[node].Member.Id.Value);

    /// <summary>As <see cref="OfferRanking"/> chooses. Takes and returns an index of the board's nodes.</summary>
    int LeastCrowded(Slot slot, int best)
    {
        var rules = SchedulingRules.Default;
        var seed = BidOrder.Seed(new PodRun(slot.Id, slot.NextEpoch));
        var isConstrained = rules.CountsConstraints(slot);
        Crowding CrowdingOf(BoardNode node) => siblings.CrowdingOf(
            slot.Id, node.Member.Id, node.Zone, isConstrained ? SpreadCount.Of(slot.Rules, board.Facts(node, slot)) : 0);
        var preference = rules.Preference(slot.Template, board.Facts(board.Nodes[best], slot));
        var (chosen, least) = (best, CrowdingOf(board.Nodes[best]));
        for (var i = 0; i < scores.Length; i++)
        {
            var node = board.Nodes[i];
            if (scores[i] == Unfit || !isConstrained && siblings.On(node.Member.Id) > least.OnNode) continue;
            var crowding = CrowdingOf(node);
            if (crowding > least || crowding == least
                && (chosen == best || (scores[i], TieOf(i, seed)).CompareTo((scores[chosen], TieOf(chosen, seed))) <= 0))
                continue;
            var facts = board.Facts(node, slot);
            if (rules.Preference(slot.Template, facts) >= preference && Filtering.PassesNeighbours(slot.Template, facts))
                (chosen, least) = (i, crowding);
        }
        return chosen;
    }

    /// <summary>Where it would cost others the least to make room; null when nobody's leaving would help.</summary>
    public (BoardNode Node, PreemptionPlan Plan, int Score)? Cheapest(Slot slot, int priority)
    {
        if (evictions.Length == 0) evictions = new (long, PreemptionPlan?)[board.Nodes.Length];
        var run = new PodRun(slot.Id, slot.NextEpoch);
        (BoardNode Node, PreemptionPlan Plan, int Score)? best = null;
        for (var i = 0; i < evictions.Length; i++)
        {
            var node = board.Nodes[i];
            if (slot.HasHomeOtherThan(node.Member.Id)) continue;
            // What goes elsewhere uses up a budget here, and moves what rules between pods read.
            var version = slot.Rules is null ? node.Version + (board.HasBudgets ? board.Evicted.Count : 0L) : long.MaxValue;
            if (evictions[i].Version != version || version == long.MaxValue)
                evictions[i] = (
                    version, VictimSelection.Select(slot.Template, priority, node.Member.Id, board.Facts(node, slot), node.Tenants()));
            if (evictions[i].Plan is not { } plan) continue;
            var score = Scoring.Score(slot.Template, plan.After);
            if (best is not { } other
                || BidOrder.Compare(run, node.Member.Id, score, plan.Cost, other.Node.Member.Id, other.Score, other.Plan.Cost) > 0)
                best = (node, plan, score);
        }
        return best;
    }
}
