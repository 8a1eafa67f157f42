using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.View;

namespace Gossip.Core.Sleep;

/// <summary>
/// The next state of a sleeper, as its ring owner decides it. Falling asleep is a two-phase commit: every node stops sending it new
/// connections and reports that none is open, and only then do its pods stop. In doubt it stays awake.
/// </summary>
sealed class SleepDecisions(IMemberList members, UseReports reports, SleepObstacles obstacles)
{
    /// <summary>A node that has not reported by then is stuck or cut off.</summary>
    static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    readonly Dictionary<Uid, (uint Generation, Instant At)> since = []; // looked up only

    public void Forget(Uid workload) => since.Remove(workload);

    /// <returns>Null if it stays as it is.</returns>
    public SleepState? Next(CatalogObject workload, Sleeper sleeper, Instant now)
    {
        var state = workload.Sleep;
        var obstacle = workload.MaySleep ? obstacles.Of(sleeper, now) : "";
        if (obstacle != state.Obstacle || !workload.MaySleep) return state.Next(SleepPhase.Awake) with { Obstacle = obstacle };
        if (obstacle.Length > 0) return null;
        return state.Phase switch
        {
            SleepPhase.Awake => WhileAwake(workload, sleeper.Timeout, now),
            SleepPhase.Draining => WhileDraining(workload, now),
            _ => WhileAsleep(workload),
        };
    }

    SleepState? WhileAwake(CatalogObject workload, TimeSpan timeout, Instant now)
    {
        // The timeout begins when it serves. Sleep would interrupt a slow start, and hide a broken one.
        if (!workload.IsRolledOut || !workload.Slots.Any(slot => PodJudge.First(slot, members) is { IsReady: true }))
        {
            Forget(workload.Uid);
            return null;
        }
        var isIdle = TimeInPhase(workload, now) >= timeout && !reports.IsInUse(workload.Uid);
        return isIdle && CanAllReport() ? workload.Sleep.Next(SleepPhase.Draining) : null;
    }

    SleepState? WhileDraining(CatalogObject workload, Instant now)
    {
        if (reports.IsInUse(workload.Uid) || !workload.IsRolledOut || !CanAllReport() || TimeInPhase(workload, now) >= DrainTimeout)
            return workload.Sleep.Next(SleepPhase.Awake);
        if (!reports.IsDrained(workload)) return null;
        var minEpoch = workload.Slots.Select(slot => slot.NextEpoch).Aggregate(workload.Sleep.MinEpoch, Epoch.Max);
        return workload.Sleep.Next(SleepPhase.Asleep) with { MinEpoch = minEpoch };
    }

    /// <summary>A new version is started once, so that its rollout checks it.</summary>
    static SleepState? WhileAsleep(CatalogObject workload) =>
        workload.IsRolledOut || RolloutRules.BeginsAsleep(workload) ? null : workload.Sleep.Next(SleepPhase.Awake);

    /// <summary>By this node's clock, so a new owner waits longer, and never too little.</summary>
    TimeSpan TimeInPhase(CatalogObject workload, Instant now)
    {
        if (since.TryGetValue(workload.Uid, out var known) && known.Generation == workload.Sleep.Generation) return now - known.At;
        since[workload.Uid] = (workload.Sleep.Generation, now);
        return TimeSpan.Zero;
    }

    bool CanAllReport()
    {
        foreach (var member in members.All)
            if (member.HasPods && (member.State != MemberState.Alive || member.Capacity.CannotWrite)) return false;
        return members.Authority.MayProceed;
    }
}
