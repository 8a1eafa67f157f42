using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>
/// Offers this node's pods to other nodes where they would be better. A pod passes <see cref="MovePlanner"/>, <see cref="MovePacer"/>
/// and <see cref="MoveAuction"/>. (protocols/moves.md)
/// </summary>
/// <remarks>Inputs: slots, members, <see cref="MoveSettings"/>, <see cref="PlanMoves"/>, <see cref="ExplainMove"/>,
/// the timer RebalanceDue.</remarks>
sealed class Mover(
    NodeTimings timings, SlotTable slots, PlacedPods placed, IMemberList members, OwnRoom room, OpenPods open, QuotaBook quotas,
    Func<Now, MoveBoard> newBoard, MovePacer pacer, MoveAuction auction) : INodePart, IMemberObserver, IRowObserver, ISlotObserver
{
    /// <summary>Pods of this node whose second copies may be starting at once.</summary>
    const int MaxStarting = 4;

    readonly SkewWatch skew = new(timings, slots, placed, members);
    readonly List<Move> due = [];
    readonly List<HeldPod> starting = [];
    Instant? nextCheck;
    Instant hurriesUntil;
    int stuck;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.RebalanceDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(PlanMoves), typeof(ExplainMove) };

    public MovePolicy Policy =>
        MoveSettings.Parse(MoveSettings.TextOf(slots.Objects.Find(MoveSettings.Policy)?.Json(MoveSettings.Field) ?? default))
        ?? MovePolicy.None;

    TimeSpan ShortPeriod => timings.RebalancePeriod / 8;

    public void Start(Turn turn) => CheckIn(timings.RebalancePeriod, turn);

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Capacity.Unready != change.After?.Capacity.Unready) Hurry(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind == RowKind.Admission && slots.LastAdmission is (null, { } placement) && skew.OnPlaced(placement, turn)) Hurry(turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        if (skew.OnSlot(pod, turn)) Hurry(turn);
        if (room.Books.OfWorkload(pod.Workload) > 0 && slots.Find(pod) is { Template.SpreadsFirst: true }) Hurry(turn);
    }

    public void OnConfig(ObjectName changed, Turn turn)
    {
        if (changed != MoveSettings.Policy && changed != MoveSettings.Request) return;
        pacer.ForgetRefusals();
        Hurry(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (room.Failures.Stuck.Count > stuck) Hurry(turn);
        stuck = room.Failures.Stuck.Count;
        while (due.Count > 0 && !auction.IsBusy)
        {
            var move = due[0];
            due.RemoveAt(0);
            if (starting.Count >= MaxStarting || move.AwaitsFigures || !pacer.IsTimeFor(move, turn.Wall)) continue;
            if (auction.IsUnchanged(move) && Obstacle() is null) Begin(move, turn);
        }
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var now = turn.Monotonic;
        if (nextCheck?.Ticks != (long)timer.Epoch) return; // an earlier timer has replaced this one
        nextCheck = null;
        skew.Expire(now);
        if (room.Books.Count > 0 && members.Live.Length > 1 && !auction.IsBusy && Obstacle() is null) Check(turn);
        CheckIn(now < hurriesUntil ? ShortPeriod : timings.RebalancePeriod, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn) =>
        turn.Reply(id, question is ExplainMove explain ? Explain(explain.Run, turn) : PlanAll((PlanMoves)question, turn));

    /// <summary>Null if the pod moves once another node is better.</summary>
    public string? WhyNot(MoveCause cause, HeldPod pod, MovePolicy policy) => MoveRules.WhyNot(cause, pod, policy) ?? WhyBlocked(pod);

    /// <summary>What stops even a pod that may move; null if nothing does.</summary>
    public string? WhyBlocked(HeldPod pod)
    {
        var why = Obstacle();
        if (!pod.HasBudgetLeft) why ??= "its disruption budget allows no disruption";
        if (!pod.StopsFirst) why ??= quotas.WhyNoRoom(pod.Slot, []);
        return why;
    }

    MovesPlanned PlanAll(PlanMoves request, Turn turn)
    {
        var board = NewBoard(request.EvensOut ? PlanKind.Requested : PlanKind.Automatic, turn);
        board.Uses = request.Uses;
        var moves = Plan(
            [.. members.Live.ToArray().Select(member => member.Id)], request.Policy, board, turn,
            (cause, pod) => !cause.IsFailure() && (pod.Replicas.Planned == 0 || !MovePacer.DependsOnTallies(pod)));
        var planned =
            from move in moves
            let pod = move.Pod
            let why = pod.HasBudgetLeft ? move.Why : $"{move.Why}, but its disruption budget allows no move now"
            select new PlannedMove(
                pod.Slot.Workload.Namespace, pod.Slot.NameOf(pod.Placement), pod.Slot.Name, pod.Placement.Identity.Uid,
                move.Holder.Facts.Name, move.Targets[0].Facts.Name, move.Cause, why, pod.StopsFirst);
        var maxWait = moves.Select(pacer.MaxWaitForTurn).DefaultIfEmpty().Max();
        var obstacle = Obstacle();
        if (moves.Find(move => move.AwaitsFigures) is { } early)
            obstacle ??= $"node {early.Targets[0].Facts.Name} is still measuring its load";
        var moving = moves.Select(move => move.Pod.Run).ToHashSet();
        return new MovesPlanned([.. planned], obstacle, maxWait) { Skipped = [.. Skipped(request.Policy, moving, newBoard(turn.Now))] };
    }

    /// <summary>Leaves out what nobody expects to move: the pods of DaemonSets, and those that end or have ended.</summary>
    IEnumerable<SkippedPod> Skipped(MovePolicy policy, HashSet<PodRun> moving, MoveBoard board) =>
        from slot in slots.Slots
        where slot.IsDesired && (slot.Home is null || slot.IsPinned)
        from placement in slot.Admissions
        where !placement.HasEnded && !moving.Contains(placement.Run)
        let pod = board.Hold(slot, placement)
        let why = pod is null ? null : MoveRules.WhyNot(MoveCause.Spread, pod, policy)
        where why is not null
        select new SkippedPod(slot.Workload.Namespace, slot.NameOf(placement), members.NameOf(placement.Node), why);

    /// <summary>For a pod that runs well. Of those causes, spread is the one that may move the most pods.</summary>
    MoveExplained Explain(PodRun run, Turn turn)
    {
        if (slots.Find(run.Pod) is not { } slot || slot.Admissions.FirstOrDefault(one => one.Run == run) is not { } placement)
            return new MoveExplained("it has no node");
        if (newBoard(turn.Now).Hold(slot, placement) is not { } pod) return new MoveExplained("it has a second run");
        return new MoveExplained(WhyNot(MoveCause.Spread, pod, Policy))
        {
            WhyBlocked = WhyNot(MoveCause.Spread, pod, MovePolicy.All),
        };
    }

    void Check(Turn turn)
    {
        var now = turn.Monotonic;
        starting.RemoveAll(pod => room.Books.Find(pod.Run) is null || Replicas.ReplacementOf(pod.Slot, pod.Placement) is null);
        bool IsFree(MoveCause cause, HeldPod pod) => !pacer.IsRefused(pod, now) && pacer.IsTurnOf(cause, pod);

        // A requested pod gets one attempt.
        if (Requested(turn) is var (uids, at))
            due.AddRange(Plan([members.Self], MovePolicy.All, NewBoard(PlanKind.Approved, turn), turn, (cause, pod) =>
                uids.Contains(pod.Placement.Identity.Uid) && IsFree(cause, pod)
                && !(pod.Slot.Facts?.Greatest(Fields.Moved)?.Stamp.Value > at.Value)));
        if (due.Count > 0)
        {
            Hurry(turn);
            return;
        }
        var plan = Plan(
            [members.Self], Policy, newBoard(turn.Now), turn, (cause, pod) => IsFree(cause, pod) && pacer.Allows(cause, pod, turn));
        due.AddRange(pacer.Due(plan, now));
        if (plan.Count > 0) Hurry(turn);
    }

    MoveBoard NewBoard(PlanKind kind, Turn turn)
    {
        var board = newBoard(turn.Now);
        board.Kind = kind;
        return board;
    }

    List<Move> Plan(NodeId[] holders, MovePolicy policy, MoveBoard board, Turn turn, Func<MoveCause, HeldPod, bool> isAllowed)
    {
        var planner = new MovePlanner(
            slots, members, open, board, IsCandidate,
            (cause, pod) => HasCause(cause, pod, turn.Wall) && MoveRules.WhyNot(cause, pod, policy) is null && isAllowed(cause, pod));
        return planner.Plan(holders, pacer.TurnAt(turn.Wall, periods: 15));

        bool IsCandidate(Slot slot, Admission placement) =>
            policy != MovePolicy.None && !slot.Template.StopsFirst || slot.Template.SpreadsFirst || skew.IsSuspect(slot)
            || stuck > 0 && room.Failures.Stuck.Contains(placement.Run)
            || RebalanceChoice.Of(slot, slots.Objects.Find(slot.Id.Workload)) == true;
    }

    /// <summary>What only the pod's own node knows of a cause. <see cref="MoveCriteria"/> judges the rest.</summary>
    bool HasCause(MoveCause cause, HeldPod pod, WallTime now) => cause switch
    {
        MoveCause.Failing => room.Failures.Stuck.Contains(pod.Run) && !pod.Placement.IsReady,
        MoveCause.NeverReady => !room.Failures.Stuck.Contains(pod.Run) && pacer.IsNeverReady(pod, now),
        MoveCause.BrokenSkew => skew.IsSuspect(pod.Slot) && skew.IsTurnOf(pod),
        MoveCause.Skew => !skew.IsSuspect(pod.Slot) && skew.IsTurnOf(pod),
        _ => true,
    };

    (HashSet<string> Uids, Stamp At)? Requested(Turn turn) =>
        slots.Objects.Find(MoveSettings.Request) is { } request && request.Row[MoveSettings.Field]?.Stamp is { } at
        && turn.Wall.UnixMilliseconds - at.UnixMilliseconds < MoveSettings.RequestLife.TotalMilliseconds
            ? ([.. MoveSettings.TextOf(request.Json(MoveSettings.Field)).Split(',')], at)
            : null;

    /// <summary>Why no pod moves now; null if pods may. A node that comes or goes holds up only the moves to itself.</summary>
    string? Obstacle()
    {
        if (!members.Authority.MayProceed) return "the node does not see most of the cluster, or has only just seen it again";
        if (room.Capacity.Announced is { HasStarted: false } or { IsStopping: true }) return "the node is starting or stopping";
        return null;
    }

    void Begin(Move move, Turn turn) => auction.Begin(move, (result, _, later) =>
    {
        if (result == MoveResult.Begun)
        {
            if (!move.Pod.StopsFirst) starting.Add(move.Pod);
            return;
        }

        // The workload's other moves would meet the same bids and limits.
        var alike = due.FindAll(other => other.Pod.Replicas == move.Pod.Replicas || other.Cause == MoveCause.Room);
        due.RemoveAll(alike.Contains);
        if (result == MoveResult.Postponed) return;
        foreach (var one in alike.Append(move)) pacer.OnRefused(one, later.Monotonic);
    }, turn);

    /// <summary>Checks often for a period, since something has changed that may call for a move.</summary>
    void Hurry(Turn turn)
    {
        hurriesUntil = turn.Monotonic + timings.RebalancePeriod;
        CheckIn(ShortPeriod, turn);
    }

    void CheckIn(TimeSpan time, Turn turn)
    {
        var at = turn.Monotonic + time;
        if (nextCheck <= at) return;
        nextCheck = at;
        turn.Wake(new NodeTimer(NodeTimerKind.RebalanceDue, 0, (ulong)at.Ticks), time);
    }
}
