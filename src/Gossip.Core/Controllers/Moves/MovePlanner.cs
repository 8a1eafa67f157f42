using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;

namespace Gossip.Core.Moves;

/// <summary>Finds the pods that would be better on another node, as far as gossip shows. One instance makes one plan.</summary>
/// <param name="isCandidate">A quick test, so that pods which never move cost little.</param>
/// <param name="mayMove">Whether that cause may move that pod now.</param>
sealed class MovePlanner(
    SlotTable slots, IMemberList members, OpenPods open, MoveBoard board, Func<Slot, Admission, bool> isCandidate,
    Func<MoveCause, HeldPod, bool> mayMove)
{
    public const int MaxMoves = 256;

    /// <summary>Pods that leave one node for its load, or for one pending pod.</summary>
    const int MaxOfNode = 4;

    /// <summary>Bounds on the search: pods of one node, and pending lots.</summary>
    const int MaxPodsTried = 32, MaxPendingTried = 8;

    /// <summary>The most urgent first.</summary>
    static readonly MoveCause[] CausesOfWorkloads =
        [MoveCause.Failing, MoveCause.NeverReady, MoveCause.BrokenSkew, MoveCause.Skew, MoveCause.Preference, MoveCause.Spread];

    /// <param name="rotation">A number that all nodes count alike. It passes the making of room on from a node that fails at it.</param>
    public List<Move> Plan(NodeId[] holders, long rotation)
    {
        var held = holders.Select(node => PodsOf(node)).Where(pods => pods.Count > 0).ToArray();
        if (held.Length == 0) return [];
        foreach (var cause in CausesOfWorkloads) PlanByWorkload(cause, held.SelectMany(pods => pods));
        foreach (var pods in held)
        {
            PlanForLoad(MoveCause.Overload, pods, MaxOfNode);
            PlanForLoad(MoveCause.Uneven, pods, board.Kind == PlanKind.Automatic ? 1 : MaxMoves);
        }

        // The other moves may make the room, or take it.
        return board.Moves.Count > 0 ? board.Moves : PlanRoom(holders, rotation);
    }

    List<HeldPod> PodsOf(NodeId node)
    {
        List<HeldPod> pods = [];
        foreach (var placement in slots.AdmissionsOf(node))
        {
            if (placement.HasEnded || slots.Find(placement.Run.Pod) is not { } slot) continue;
            if (!slot.IsDesired || !slot.Counts(placement) || Replicas.ReplacementOf(slot, placement) is not null)
                board.Release(slot, placement);
            else if (isCandidate(slot, placement) && board.Hold(slot, placement) is { } pod) pods.Add(pod);
        }
        return pods;
    }

    /// <summary>The holders take turns, so that none gives up more than its share.</summary>
    void PlanByWorkload(MoveCause cause, IEnumerable<HeldPod> pods)
    {
        var turns = new Queue<Queue<HeldPod>>(
            from pod in pods
            where mayMove(cause, pod) && !board.IsPlanned(pod)
            orderby pod.Replicas.On(pod.Placement.Node) descending, pod.Slot.Id.Key.Value descending
            group pod by (pod.Placement.Node, pod.Slot.Id.Workload, pod.Slot.Id.Template) into alike
            select new Queue<HeldPod>(alike));
        while (board.Moves.Count < MaxMoves && turns.TryDequeue(out var alike))
        {
            if (!alike.TryDequeue(out var pod) || !mayMove(cause, pod) || board.Find(cause, pod) is not { } move) continue;
            board.Add(move);
            turns.Enqueue(alike);
        }
    }

    /// <summary>Each move is the one that leaves the fuller of its two nodes the least full.</summary>
    void PlanForLoad(MoveCause cause, List<HeldPod> pods, int max)
    {
        for (var count = 0; count < max && board.Moves.Count < MaxMoves; count++)
        {
            var size = Load.Of(members.Find(pods[0].Placement.Node)!.Card.Allocatable);
            var best = pods.Where(pod => mayMove(cause, pod) && !board.IsPlanned(pod))
                .OrderByDescending(pod => pod.Use.SharesOf(size).Max).Take(MaxPodsTried)
                .Select(pod => board.Find(cause, pod)).OfType<Move>().MinBy(LevelAfter);
            if (best is null) return;
            board.Add(best);
        }
    }

    static (int Max, int Mean) LevelAfter(Move move)
    {
        var left = LoadCriteria.Level(move.Holder);
        return (Math.Max(left.Max, LoadCriteria.LevelWith(move.Pod, move.Targets[0]).Max), left.Mean);
    }

    /// <summary>Every node looks in the same order, so only one makes room for a pod.</summary>
    List<Move> PlanRoom(NodeId[] holders, long rotation)
    {
        var start = (int)(rotation % members.Live.Length);
        Member[] live = [.. members.Live[start..], .. members.Live[..start]];
        var pending = open.Lots.Select(open.SampleOf).OfType<Slot>().Where(slot => slot.Gang is null && JobLoad.GivesWayTo(slot))
            .Where(slot => live.Any(member => ResourceFilter.Fits(slot.Template.Requests, member.Card.Allocatable)))
            .OrderByDescending(slots.PriorityOf).ThenBy(slot => slot.Id).Take(MaxPendingTried);
        foreach (var slot in pending)
        {
            if (holders.All(node => MakeRoom(slot, node, MaxOfNode) is null)) continue;
            if (live.Any(member => MakeRoom(slot, member.Id, max: 0) is not null)) continue;
            var first = live.Select(member => MakeRoom(slot, member.Id, MaxOfNode)).First(moves => moves is not null)!;
            if (holders.Contains(first[0].Holder.Node)) return first;
        }
        return [];
    }

    /// <summary>The moves after which a pending pod fits on a node; null if so few do not suffice.</summary>
    List<Move>? MakeRoom(Slot pending, NodeId node, int max)
    {
        board.Reset();
        if (!pending.MayGoTo(node) || !Filtering.PassesFixed(pending.Template, board.FactsOf(node, pending))) return null;
        var pods = PodsOf(node);
        var why = $"to make room on {members.NameOf(node)} for {pending.Workload.Namespace}/{pending.Name}";
        while (board.FactsOf(node, pending) is var facts && !Filtering.Passes(pending.Template, facts))
        {
            if (board.Moves.Count == max) return null;
            var lack = Load.Of(pending.Template.Requests).Above(Load.Of(facts.Free));
            var moves =
                from pod in pods
                let share = Load.Of(pod.Slot.Template.Requests).SharesOf(lack).Max
                where share > 0 && mayMove(MoveCause.Room, pod) && !board.IsPlanned(pod) && pod.HasBudgetLeft
                orderby Math.Min(share, Shares.Full) descending, share
                select board.Find(MoveCause.Room, pod);
            if (moves.Take(MaxPodsTried).OfType<Move>().FirstOrDefault() is not { } move) return null;
            board.Add(move with { Why = why });
        }
        return [.. board.Moves];
    }
}
