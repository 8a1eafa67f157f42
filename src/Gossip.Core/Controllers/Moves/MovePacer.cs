using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>Damps this node's moves: a cause must last, and pods and nodes rest after a move.</summary>
sealed class MovePacer(NodeTimings timings, IMemberList members, OwnLoad load)
{
    /// <summary>Other nodes on which a failing pod is tried before the fault is taken to be its own.</summary>
    const int MaxAttempts = 3;

    /// <summary>See <see cref="RestsOnPreferredHost"/>.</summary>
    const int PreferredHostPeriods = 10;

    readonly TimeSpan period = timings.RebalancePeriod;
    readonly Backoffs<PodId> refused = new(timings.RebalancePeriod / 4, 15 * timings.RebalancePeriod);
    readonly Backoffs<PodId> moved = new(3 * timings.RebalancePeriod, TimeSpan.FromDays(1));
    Dictionary<(MoveCause, Uid), Instant> causesSince = [];
    Instant? lastForOverload;

    public static int AttemptsOf(HeldPod pod) =>
        LastMove.Of(pod.Slot) is { } last && (last.From == pod.Run.Epoch || last.To == pod.Run.Epoch) ? last.Attempts : 0;

    /// <inheritdoc cref="MoveCause.NeverReady"/>
    public bool IsNeverReady(HeldPod pod, WallTime now) =>
        pod.Placement.Status is { Ready: false, ReadySince.UnixMilliseconds: 0, Phase: PodPhase.Running } status
        && status.Containers.All(one => one.Started || one.Stage == ContainerStage.Terminated)
        && now.UnixMilliseconds - status.StartedAt.UnixMilliseconds >= (30 * period).TotalMilliseconds
        && pod.Replicas is { Ready: > 0, IsRollingOut: false } && AttemptsOf(pod) == 0;

    public bool IsRefused(HeldPod pod, Instant now) => refused.IsWaiting(pod.Slot.Id, now);

    public bool Allows(MoveCause cause, HeldPod pod, Turn turn)
    {
        var now = turn.Monotonic;
        if (cause.IsFailure() && AttemptsOf(pod) < MaxAttempts) return true;
        if (moved.IsWaiting(pod.Slot.Id, now)) return false;
        return cause switch
        {
            // A sibling shows that the pod can run somewhere, and another trial costs the pod nothing.
            MoveCause.Failing => pod.Replicas.Ready > 0 && !pod.StopsFirst,
            MoveCause.Overload => IsOverloadedWithout(default) && !(now < lastForOverload + 15 * period) && HasRested(pod, turn),
            MoveCause.Uneven => HasRested(pod, turn),
            MoveCause.Spread => !RestsOnPreferredHost(pod, turn),
            _ => true,
        };
    }

    /// <summary>Pods that stop first reserve nothing, and tallies miss planned moves. So their workloads move one pod at a time.</summary>
    public bool IsTurnOf(MoveCause cause, HeldPod pod)
    {
        var replicas = pod.Replicas;
        var stopsFirst = pod.StopsFirst;
        if (cause.IsFailure() || !stopsFirst && !DependsOnTallies(pod)) return true;
        if (replicas.IsChanging) return false;
        if (cause != MoveCause.Spread || !stopsFirst) return replicas.Planned == 0;

        // Instances do not stand in for each other, so a host's whole surplus may go at once.
        var hasSurplus = pod.Slot.Instance is not null && (replicas.On(pod.Placement.Node) - 1L) * members.Live.Length >= replicas.Count;
        return (replicas.Fullest == pod.Placement.Node || IsSpreadByDomain(pod)) && (replicas.Planned == 0 || hasSurplus);
    }

    /// <summary>
    /// One event can give all holders of a workload the same cause. If its pods stop first, they take turns by the cluster's clock, with a
    /// gap in which each hears of the last move. Spread and skew have one holder act anyway.
    /// </summary>
    public bool IsTimeFor(Move move, WallTime now)
    {
        var half = TurnAt(now, periods: 0.25);
        return !TakesTurns(move) || half % 2 == 0 && move.Pod.Replicas.GiverAt(half / 2) == members.Self;
    }

    public TimeSpan MaxWaitForTurn(Move move) => TakesTurns(move) ? period / 2 * move.Pod.Replicas.GiverCount : TimeSpan.Zero;

    /// <summary>A number that grows by one in so many periods, on all nodes alike.</summary>
    public long TurnAt(WallTime now, double periods) => now.UnixMilliseconds / Math.Max(1, (long)(period * periods).TotalMilliseconds);

    public static bool DependsOnTallies(HeldPod pod) => pod.Slot.Rules is { IsHard: true } or { Spread.Length: > 0 };

    /// <summary>Those of a plan whose cause was in every plan for long enough.</summary>
    public List<Move> Due(List<Move> plan, Instant now)
    {
        causesSince = plan.Select(KeyOf).Distinct().ToDictionary(key => key, key => causesSince.GetValueOrDefault(key, now));
        var due = plan.FindAll(move => now - causesSince[KeyOf(move)] >= WaitOf(move));
        var relief = default(Load);
        foreach (var move in due.FindAll(move => move.Cause == MoveCause.Overload))
        {
            if (!IsOverloadedWithout(relief)) due.Remove(move);
            relief += move.Pod.Use;
        }
        return due;
    }

    public void ForgetRefusals() => refused.Clear();

    public void OnRefused(Move move, Instant now) => refused.Begin(move.Pod.Slot.Id, now);

    public void OnMoved(Move move, Instant now)
    {
        moved.Begin(move.Pod.Slot.Id, now);
        if (move.Cause == MoveCause.Overload) lastForOverload = now;
        if (IsOfNode(move)) causesSince.Remove(KeyOf(move));
    }

    /// <summary>Hashing spreads instances only roughly. Later starts get time to even that out, unless a host has joined since.</summary>
    bool RestsOnPreferredHost(HeldPod pod, Turn turn)
    {
        if (pod.Slot.PreferredHostOf(pod.Run.Epoch) != pod.Placement.Node) return false;
        var age = TimeSpan.FromMilliseconds(turn.Wall.UnixMilliseconds - pod.Placement.AdmittedAt.UnixMilliseconds);
        foreach (var member in members.Live)
            if (turn.Monotonic - member.LiveSince < age) return false;
        return age < PreferredHostPeriods * period;
    }

    /// <summary>The fullest zone need not have the fullest node.</summary>
    static bool IsSpreadByDomain(HeldPod pod) =>
        pod.Slot.Template.SpreadsFirst && pod.Slot.Template.TopologySpread.Any(rule => rule.TopologyKey != NodeBook.HostnameLabel);

    static bool TakesTurns(Move move) =>
        move.Pod is { Slot.Instance: null, Replicas.Count: > 1 } pod && pod.StopsFirst
        && !move.Cause.TakesAnyNode() && (move.Cause != MoveCause.Spread || IsSpreadByDomain(pod));

    static bool IsOfNode(Move move) => move.Cause is MoveCause.Overload or MoveCause.Uneven;

    static (MoveCause, Uid) KeyOf(Move move) => (move.Cause, IsOfNode(move) ? default : move.Pod.Slot.Id.Workload);

    /// <summary>Counts are exact, so two checks in a row suffice where users asked for even ones. Loads need three periods.</summary>
    TimeSpan WaitOf(Move move) => move.Cause switch
    {
        _ when move.Cause.TakesAnyNode() => period / 10,
        MoveCause.Spread when move.Pod.Slot.Template.SpreadsFirst || move.Pod.Slot.Instance is not null => period / 10,
        MoveCause.Overload or MoveCause.Uneven => 2 * period,
        _ => period,
    };

    /// <summary>Pods seldom peak together, so what they use now decides whether any leaves, and how many.</summary>
    bool IsOverloadedWithout(Load relief) => load.RecentWithout(relief).Max > Shares.Overloaded;

    bool HasRested(HeldPod pod, Turn turn) => LastMove.Of(pod.Slot)?.To != pod.Run.Epoch
        || turn.Wall.UnixMilliseconds - pod.Placement.AdmittedAt.UnixMilliseconds >= (180 * period).TotalMilliseconds;
}
