using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Turns;

namespace Gossip.Core.Crashes;

/// <summary>
/// Runs a few suspects, and at last one, while this host takes no queue items. Other long-running work goes on: the trial waits until
/// that has outlived the crashed runs, and then a crash is not held against it. Weak suspects wait only briefly: then their trial
/// starts anyway, or they join the one that runs.
/// </summary>
/// <param name="onIsolated">Called when the trial can start.</param>
sealed class CrashTrial(Isolation isolation, Action<Turn> onIsolated)
{
    readonly HashSet<GuardedWork> suspects = [];
    IsolationStep step;

    /// <summary>Work that has run since this time is ruled out.</summary>
    long provenSince;

    bool isAlone;

    public void OnClockStep(long by) => provenSince += by;

    /// <summary>Ends a trial that is over, and starts the next. Returns when to look again.</summary>
    /// <param name="ready">The suspects that wait for nothing but a trial.</param>
    public long? Advance(List<GuardedWork> ready, IReadOnlyCollection<GuardedWork> all, long now, Turn turn)
    {
        // Giving up the isolation between trials lets suspect queue items have their turn.
        if (suspects.RemoveWhere(work => work.Step == WorkStep.Waiting || !work.History.NeedsTrial) > 0 && suspects.Count == 0) End(turn);
        var wakeAt = suspects.Count == 0 ? TryStart(ready, all, now, turn) : null;
        if (suspects.Count > 0)
        {
            var joinAt = JoinOverdue(ready, now);

            // A tick is on trial until it ends, which may take hours, or a queue item that it waits for.
            var isolatedUntil = suspects.Max(work => work.Since + work.History.Probation);
            if (now >= isolatedUntil) End(turn);
            else wakeAt = Math.Min(isolatedUntil, Relax(now, turn));
            if (joinAt != long.MaxValue) wakeAt = Math.Min(joinAt, wakeAt ?? joinAt);
        }
        isAlone = step == IsolationStep.Alone && all.Count(work => work.Step != WorkStep.Waiting && work.Since > provenSince) == 1;
        return wakeAt;
    }

    /// <summary>The work's history if this process dies now.</summary>
    /// <param name="blamed">The same, if there were no trial.</param>
    public CrashHistory IfLost(GuardedWork work, CrashHistory blamed)
    {
        if (!suspects.Contains(work)) return suspects.Count > 0 && work.Since <= provenSince ? work.History : blamed;
        return (suspects.Count == 1 ? blamed.WithStrike(isAlone) : blamed).Among(suspects.Count);
    }

    long? TryStart(List<GuardedWork> ready, IReadOnlyCollection<GuardedWork> all, long now, Turn turn)
    {
        if (ready.Count == 0)
        {
            End(turn);
            return null;
        }
        var next = Choose(ready);
        var probation = next.Max(work => work.History.Probation);
        var lastStart = all.Max(work => work.Step == WorkStep.Waiting ? 0 : work.Since);

        // Work that keeps restarting must not put off the trial for ever.
        var startAt = Math.Max(
            Math.Min(lastStart, next[0].Since + probation) + probation, all.Max(work => work.After(work.History.At, CrashHistory.BackOff)));
        startAt = Math.Min(startAt, ready.Min(work => work.WaitsUntil));
        if (now < startAt)
        {
            End(turn);
            return startAt;
        }
        if (step == IsolationStep.None)
        {
            step = IsolationStep.Requested;
            isolation.Begin(this, Isolation.DefaultDrain, OnIsolation, turn);
        }
        if (step == IsolationStep.Requested) return null;
        provenSince = now - probation;
        suspects.UnionWith(next);
        foreach (var work in next) work.Record(now);
        return null;
    }

    /// <returns>When the next suspect has waited long enough.</returns>
    long JoinOverdue(List<GuardedWork> ready, long now)
    {
        var next = long.MaxValue;
        foreach (var work in ready.Where(work => work.Step == WorkStep.Waiting))
        {
            if (now < work.WaitsUntil)
            {
                next = Math.Min(next, work.WaitsUntil);
                continue;
            }
            suspects.Add(work);
            work.Record(now);
        }
        return next;
    }

    /// <summary>Queue items do not wait long for weak suspects either. Returns when they may run again.</summary>
    long Relax(long now, Turn turn)
    {
        if (step == IsolationStep.None || !suspects.All(work => work.History.IsWeak)) return long.MaxValue;
        var relaxAt = suspects.Min(work => work.Since) + CrashHistory.MaxWeakWait;
        if (now < relaxAt) return relaxAt;
        step = IsolationStep.Crowded;
        isolation.AdmitItems(turn);
        return long.MaxValue;
    }

    /// <summary>The likeliest culprits go first: until they are found, the host keeps dying under the others anyway.</summary>
    static GuardedWork[] Choose(List<GuardedWork> ready)
    {
        var ordered = ready.OrderBy(work => (work.History.IsSetAside, work.History.TrialSize, StableHash.Of(work.Key))).ToArray();
        return [.. ordered.TakeWhile((work, index) => index == 0 || (index < ordered[0].History.TrialSize && !work.History.IsSetAside))];
    }

    void OnIsolation(IsolationStep reached, Turn turn)
    {
        step = reached;
        onIsolated(turn);
    }

    void End(Turn turn)
    {
        if (step != IsolationStep.None) isolation.End(this, turn);
        step = IsolationStep.None;
    }
}
