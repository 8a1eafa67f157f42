using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>
/// Offers this node's pods to other nodes where they would be better. A pod passes <see cref="MovePlanner"/>, <see cref="MovePacer"/>
/// and <see cref="MoveAuction"/>. (protocols/moves.md)
/// </summary>
/// <remarks>Inputs: slots, members, <see cref="MoveSettings"/>, <see cref="PlanMoves"/>, the timer RebalanceDue.</remarks>
sealed class Mover(
    NodeTimings timings, SlotTable slots, PlacedPods placed, Hearsay hearsay, IMemberList members, OwnRoom room, OpenPods open,
    SchedulingRules rules, MoveAuction auction) : INodePart, IMemberObserver, IRowObserver, ISlotObserver
{
    /// <summary>Pods of this node whose second copies may be starting at once.</summary>
    const int MaxStarting = 4;

    readonly MoveCriteria criteria = new(rules);
    readonly MovePacer pacer = new(timings, members, room.Load);
    readonly SkewWatch skew = new(timings, slots, placed, members);
    readonly List<Move> due = [];
    readonly List<HeldPod> starting = [];
    Instant? nextCheck;
    Instant hurriesUntil;
    int stuck;

    /// <summary>The moves that this life of the node has begun, by cause.</summary>
    internal Dictionary<MoveCause, int> Made { get; } = [];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.RebalanceDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(PlanMoves) };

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
            if (starting.Count >= MaxStarting || !pacer.IsTimeFor(move, turn.Wall)) continue;
            if (auction.IsUnchanged(move) && Obstacle(turn.Monotonic) is null) Begin(move, turn);
        }
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var now = turn.Monotonic;
        if (nextCheck?.Ticks != (long)timer.Epoch) return; // an earlier timer has replaced this one
        nextCheck = null;
        skew.Expire(now);
        if (room.Books.Count > 0 && members.Live.Length > 1 && !auction.IsBusy && Obstacle(now) is null) Check(turn);
        CheckIn(now < hurriesUntil ? ShortPeriod : timings.RebalancePeriod, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var policy = ((PlanMoves)question).Policy;
        var moves = Plan(
            [.. members.Live.ToArray().Select(member => member.Id)], policy, turn,
            (cause, pod) => cause != MoveCause.Failing && (pod.Replicas.Planned == 0 || !MovePacer.DependsOnTallies(pod)));
        var planned = moves.Select(move => new PlannedMove(
            move.Pod.Slot.Workload.Namespace, move.Pod.Slot.Name, move.Pod.Run.Uid, move.Holder.Facts.Name, move.Targets[0].Facts.Name,
            move.Cause, move.Pod.HasBudgetLeft ? move.Why : $"{move.Why}, but its disruption budget allows no move now",
            move.Pod.Mobility.StopsFirst(move.Pod.Replicas)));
        var maxWait = moves.Select(pacer.MaxWaitForTurn).DefaultIfEmpty().Max();
        turn.Reply(id, new MovesPlanned([.. planned], Obstacle(turn.Monotonic), maxWait));
    }

    void Check(Turn turn)
    {
        var now = turn.Monotonic;
        starting.RemoveAll(pod => room.Books.Find(pod.Run) is null || Replicas.ReplacementOf(pod.Slot, pod.Placement) is null);
        bool IsFree(MoveCause cause, HeldPod pod) => !pacer.IsRefused(pod, now) && pacer.IsTurnOf(cause, pod);

        // A requested pod gets one attempt.
        if (Requested(turn) is var (uids, at))
            due.AddRange(Plan([members.Self], MovePolicy.All, turn, (cause, pod) => uids.Contains(pod.Run.Uid) && IsFree(cause, pod)
                && !(pod.Slot.Facts?.Greatest(Fields.Moved)?.Stamp.Value > at.Value)));
        if (due.Count > 0)
        {
            Hurry(turn);
            return;
        }
        var policy = MoveSettings.Parse(MoveSettings.TextOf(slots.Objects.Find(MoveSettings.Policy)?.Json(MoveSettings.Field) ?? default));
        var plan = Plan(
            [members.Self], policy ?? MovePolicy.None, turn, (cause, pod) => IsFree(cause, pod) && pacer.Allows(cause, pod, turn));
        due.AddRange(pacer.Due(plan, now));
        if (plan.Count > 0) Hurry(turn);
    }

    List<Move> Plan(NodeId[] holders, MovePolicy policy, Turn turn, Func<MoveCause, HeldPod, bool> isAllowed)
    {
        var planner = new MovePlanner(
            slots, members, open, new MoveBoard(slots, placed, hearsay, members, room, criteria, turn.Wall), IsCandidate,
            (cause, pod) => IsPermitted(cause, pod, policy, turn.Wall) && isAllowed(cause, pod));
        return planner.Plan(holders, pacer.TurnAt(turn.Wall, periods: 15));

        bool IsCandidate(Slot slot, Admission placement) =>
            policy != MovePolicy.None && !slot.Template.StopsFirst || slot.Template.MayMove || slot.Template.SpreadsFirst
            || skew.IsSuspect(slot) || stuck > 0 && room.Failures.Stuck.Contains(placement.Run);
    }

    bool IsPermitted(MoveCause cause, HeldPod pod, MovePolicy policy, WallTime now)
    {
        if (cause == MoveCause.Failing)
            return room.Failures.Stuck.Contains(pod.Run)
                ? !pod.Placement.Status.Ready && pod.Mobility.MayRetry(pod.Placement)
                : pacer.IsNeverReady(pod, now) && !pod.Mobility.StopsFirst(pod.Replicas) && pod.IsMovable(policy);
        if (!pod.Placement.Status.Ready || pod.Replicas.IsRollingOut) return false;
        if (cause == MoveCause.Spread && pod.Slot.Template is { SpreadsFirst: true, IsSingleton: false }) return true;
        var isMovable = pod.IsMovable(policy);
        return cause == MoveCause.Skew
            ? (isMovable || skew.IsSuspect(pod.Slot) && pod.Mobility.MayRepairSkew) && skew.IsTurnOf(pod)
            : isMovable;
    }

    (HashSet<string> Uids, Stamp At)? Requested(Turn turn) =>
        slots.Objects.Find(MoveSettings.Request) is { } request && request.Row[MoveSettings.Field]?.Stamp is { } at
        && turn.Wall.UnixMilliseconds - at.UnixMilliseconds < MoveSettings.RequestLife.TotalMilliseconds
            ? ([.. MoveSettings.TextOf(request.Json(MoveSettings.Field)).Split(',')], at)
            : null;

    /// <summary>Why no pod moves now; null if pods may.</summary>
    string? Obstacle(Instant now)
    {
        if (!members.Authority.MayProceed) return "the node does not see most of the cluster, or has only just seen it again";
        if (room.Capacity.Announced is { HasStarted: false } or { IsStopping: true }) return "the node is starting or stopping";
        foreach (var member in members.All)
        {
            if (member.HasPods && !member.Supports(Protocol.LoadBids)) return $"node {member.Name} runs a release before 0.5.0: upgrade it";
            if (member.State == MemberState.Suspect || now < (member.IsLive ? member.LiveSince : member.Since) + timings.Comeback)
                return $"node {member.Name} has just come or gone";
        }
        return null;
    }

    void Begin(Move move, Turn turn) => auction.Begin(move, (result, later) =>
    {
        if (result == Rejection.None)
        {
            Made[move.Cause] = Made.GetValueOrDefault(move.Cause) + 1;
            pacer.OnMoved(move, later.Monotonic);
            if (!move.Pod.Mobility.StopsFirst(move.Pod.Replicas)) starting.Add(move.Pod);
            return;
        }

        // The workload's other moves would meet the same bids. A lost race is simply tried again.
        var alike = due.FindAll(other => other.Pod.Replicas == move.Pod.Replicas || other.Cause == MoveCause.Room);
        due.RemoveAll(alike.Contains);
        if (result == Rejection.Outdated) return;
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
