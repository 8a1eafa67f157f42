using System.Collections.Immutable;
using Gossip.Core.Wire;

namespace Gossip.Core.Schedules;

/// <summary>Identifies a tick within its schedule.</summary>
/// <param name="At">Unix milliseconds, as all times here.</param>
readonly record struct TickId(long At, bool IsTriggered);

/// <param name="Token">Of the lock that its host holds. It tells the runs of one tick apart.</param>
sealed record TickRun(TickId Tick, int Attempt, string Host, long Token, long StartedAt)
{
    public long? EndedAt { get; init; }
    public string? Error { get; init; }
}

/// <summary>What the voters store of a schedule.</summary>
/// <param name="Spec">The <see cref="ScheduleSpec.Text"/> of the host that started last.</param>
/// <param name="Settled">Every tick up to this time has been started or skipped.</param>
sealed record ScheduleState(string Spec, long Settled, ImmutableArray<TickRun> Running, ImmutableArray<long> Triggers)
{
    /// <summary>With a record of 200 B for each run, the state stays far below a register's limit.</summary>
    public const int MaxRunning = 64, MaxTriggers = 64;

    /// <summary>Escaping can make an error seven times as long, so the earlier runs take at most 10 KB.</summary>
    const int MaxEarlierRuns = 9, MaxEarlierErrorBytes = 128;

    public long LastTrigger { get; init; }
    public TickRun? LastRun { get; init; }

    /// <summary>The runs that ended before <see cref="LastRun"/>, latest first.</summary>
    public ImmutableArray<TickRun> EarlierRuns { get; init; } = [];

    public IEnumerable<TickRun> RecentRuns => LastRun is null ? [] : EarlierRuns.Prepend(LastRun);

    /// <summary>No tick comes due. Triggered and interrupted ones still run.</summary>
    public bool IsPaused { get; init; }

    /// <summary>What <see cref="Settled"/> was before it was found to lie in the future; zero if it never was.</summary>
    public long RewoundFrom { get; init; }

    /// <summary>For hosts that do not declare the schedule.</summary>
    public long? Next { get; init; }

    /// <summary>The host that has the first right to the next tick.</summary>
    public string? Host => Running is [.., var newest] ? newest.Host : LastRun?.Host;

    /// <summary>The time of the last start or trigger, or of the last end if ticks wait for it.</summary>
    public long LastProgress(ScheduleSpec spec) => Running.Select(run => run.StartedAt)
        .Append(LastTrigger).Append((spec.AllowsOverlap ? LastRun?.StartedAt : LastRun?.EndedAt) ?? 0).Max();

    /// <summary>Discards progress that lies in the future, so that the ticks from now on are due.</summary>
    public ScheduleState Rewind(long now) => this with { Settled = now, RewoundFrom = Settled };

    /// <summary>What a restore of this state stores; null if the schedule has run since, and must not repeat those ticks.</summary>
    /// <param name="present">A schedule that was only declared counts from then, and would skip what was missed since the backup.</param>
    public ScheduleState? RestoreOver(ScheduleState? present) =>
        present is null ? this
        : present is { LastRun: null, Running.IsEmpty: true, Triggers.IsEmpty: true } && present.Spec == Spec ? this
        : Triggers.Where(at => at > present.LastTrigger).Take(MaxTriggers - present.Triggers.Length).ToArray() is [.., var last] missing
        ? present with { Triggers = [.. present.Triggers, .. missing], LastTrigger = last }
        : null;

    /// <summary>Records that a host runs a tick: a new one, a triggered one, or one whose earlier run was interrupted.</summary>
    public ScheduleState Start(TickId tick, string host, long token, long now)
    {
        var attempt = Running.FirstOrDefault(run => run.Tick == tick)?.Attempt + 1 ?? 1;
        return this with
        {
            Settled = tick.IsTriggered ? Settled : Math.Max(Settled, tick.At),
            Triggers = tick.IsTriggered ? Triggers.Remove(tick.At) : Triggers,
            Running = [.. Running.Where(run => run.Tick != tick), new TickRun(tick, attempt, host, token, now)],
        };
    }

    /// <summary>Null if another run of the tick has taken its place, or the end is recorded already.</summary>
    public ScheduleState? End(TickRun ended, ScheduleSpec spec) =>
        Running.FirstOrDefault(run => run.Token == ended.Token && run.Tick == ended.Tick) is not { } stored ? null : this with
        {
            Settled = spec.SettledAfterRun(Settled, ended.StartedAt, ended.EndedAt!.Value),
            Running = Running.Remove(stored),
            LastRun = ended,
            EarlierRuns = [.. RecentRuns.Take(MaxEarlierRuns).Select(Shorten)],
        };

    /// <summary>Null if nothing changes. The ticks of a pause were never due, so they do not count as missed.</summary>
    public ScheduleState? SetPaused(bool isPaused, long now) =>
        isPaused == IsPaused ? null : this with { IsPaused = isPaused, Settled = Math.Max(Settled, now), Next = null };

    static TickRun Shorten(TickRun run) => run.Error is null ? run : run with { Error = Codec.Cut(run.Error, MaxEarlierErrorBytes) };
}
