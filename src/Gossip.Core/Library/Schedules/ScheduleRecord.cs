using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Schedules;

/// <summary>The register of a schedule that this node declares: its newest known state, and changes to it.</summary>
sealed class ScheduleRecord(ScheduleSpec spec, long declaredAt, ScheduleContext context)
{
    readonly ObjectName register = ScheduleContext.RegisterOf(spec.Name);
    uint version;
    long unlockedUntil;

    public ScheduleSpec Spec => spec;
    public long DeclaredAt { get; private set; } = declaredAt;
    public ScheduleState Known { get; private set; } = new(spec.Text, declaredAt, [], []);

    /// <summary>When this node last saw it change.</summary>
    public long ChangedAt { get; private set; }

    /// <summary>When the last known change was made. One from before a partition may be stored only after it.</summary>
    public long ProgressAt { get; private set; }

    /// <summary>Takes the gossiped copy if that is newer.</summary>
    public void Refresh(long now)
    {
        if (context.Registers.CopyVersion(register) <= version) return;
        var copy = context.Registers.Copy(register);
        Learn(ScheduleJson.Read(copy.Text) ?? Known, copy.Version, now);
    }

    public void OnClockStep(long step)
    {
        DeclaredAt += step;
        ChangedAt += step;
        ProgressAt += step;
        if (version == 0) Known = Known with { Settled = DeclaredAt };
        if (step < -FutureTimes.Tolerance && unlockedUntil > 0) unlockedUntil += step;
    }

    /// <summary>A side without a majority has run the ticks up to this time.</summary>
    public void OnRanUnlocked(long at) => unlockedUntil = Math.Max(unlockedUntil, at);

    /// <summary>Ticks in the order in which they are run: interrupted ones, triggered ones, then the next by the clock.</summary>
    public IEnumerable<TickId> Pending(ScheduleState known, long now)
    {
        foreach (var run in known.Running) yield return run.Tick;
        if (known.Running.Length >= ScheduleState.MaxRunning) yield break;
        foreach (var at in known.Triggers) yield return new TickId(at, IsTriggered: true);
        if (NextTick(known, now) is { } next) yield return new TickId(next, IsTriggered: false);
    }

    public long? NextTick(ScheduleState known, long now)
    {
        if (known.IsPaused) return null;
        var last = Math.Max(known.Settled, unlockedUntil);

        // If the clock was wrong when the progress was rewound, it has jumped back over ticks that ran before. They were not missed.
        if (last < known.RewoundFrom && known.RewoundFrom <= now && spec.NextAfter(last) <= now - ScheduleSpec.MissedAfter)
            last = known.RewoundFrom;
        return spec.NextTick(last, now);
    }

    /// <summary>For a side without a majority, which cannot store it.</summary>
    public void RewindLocally(long now) => Known = Known.Rewind(now);

    /// <param name="change">Given the stored state and the time. Returns null to write nothing.</param>
    /// <param name="done">Given the stored state; null if the voters did not respond.</param>
    public void Update(Func<ScheduleState, long, ScheduleState?> change, Turn turn, Action<ScheduleState?, Turn> done) =>
        context.Registers.Update(register, (text, later) =>
        {
            var (stored, now) = (ScheduleJson.Read(text), context.Now(later));

            // If the Lease was deleted, the ticks that this node knows of must not run again.
            var before = stored ?? new ScheduleState(spec.Text, Known.Settled, [], []);
            var after = change(before, now) ?? (stored is null ? before : null);
            return after is null ? null : (after with { Next = NextTick(after, now) }).Write();
        }, turn, (result, later) =>
        {
            context.IsDirty = true;
            var stored = result.Error is null ? ScheduleJson.Read(result.Text) : null;
            if (stored is not null && result.Version != version) Learn(stored, result.Version, context.Now(later));
            done(stored, later);
        });

    void Learn(ScheduleState state, uint itsVersion, long now)
    {
        var madeAt = version == 0 || state.Spec != Known.Spec ? now : state.LastProgress(spec);
        ProgressAt = Math.Min(now, Math.Max(ProgressAt, madeAt));
        (Known, version, ChangedAt) = (state, itsVersion, now);
    }
}
