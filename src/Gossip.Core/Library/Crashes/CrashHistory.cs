using Gossip.Core.Primitives;

namespace Gossip.Core.Crashes;

/// <summary>One process of a host.</summary>
readonly record struct HostBoot(NodeId Node, ulong Boot);

/// <summary>
/// What speaks against a piece of work, and the rules that follow from it. Nobody can tell a crash from a kill or a power cut, so the
/// only evidence is that hosts keep dying soon after they start the work. Times are milliseconds.
/// </summary>
/// <param name="Score">Grows with each host that died while it ran.</param>
/// <param name="Strikes">Grows with each host that died while it was the only suspect there.</param>
/// <param name="Stage">Index in <see cref="StageEnds"/>: how long it runs before a crash.</param>
/// <param name="TrialSize">How many suspects its next trial may have.</param>
/// <param name="At">When the last lost run was last known to be alive.</param>
/// <param name="Victim">The process of that run.</param>
/// <param name="Tick">The <see cref="BeginWork.Tick"/> that must finish to clear it.</param>
/// <param name="OtherBuild">Two are kept, or the versions of a stuck deployment would each look new to the other.</param>
readonly record struct CrashHistory(
    int Score, int Strikes, int Stage, int TrialSize, long At, HostBoot Victim, long Tick, ulong Build, ulong OtherBuild)
{
    /// <summary>What a quick crash adds to <see cref="Score"/> or <see cref="Strikes"/>. A late one is weaker evidence.</summary>
    public const int Full = 3;

    public const int MaxCount = 1000;
    public const long BackOff = 10_000, LastHostWait = 600_000;

    /// <summary>The back-off and three trials of 7.5 s fit, so suspects of instant crashes are still tried in four groups.</summary>
    public const long MaxWeakWait = 35_000;

    const int LastQuickStage = 2;
    const long FirstRetry = 900_000, MaxRetry = 86_400_000;

    /// <summary>A run reports when it reaches each of these ages. A host that dies after the last is only ever a first crash.</summary>
    public static ReadOnlySpan<int> StageEnds => [5_000, 15_000, 30_000, 120_000, 600_000];

    /// <summary>It backs off, and spares the last host.</summary>
    public bool IsSuspect => Score >= 2 * Full;

    public bool NeedsTrial => Score >= 3 * Full;

    public bool IsSetAside => Strikes >= 2 * Full;

    /// <summary>A few kills or power cuts would explain it, so it waits for <see cref="MaxWeakWait"/> at most.</summary>
    public bool IsWeak => Score < 5 * Full && !IsSetAside;

    /// <summary>A run that lasts this long has clearly outlived those that were lost.</summary>
    public long Probation => StageEnds[Stage] * 3L / 2;

    public static int StageOf(long age)
    {
        var stage = 0;
        while (stage < StageEnds.Length && age >= StageEnds[stage]) stage++;
        return stage;
    }

    /// <summary>A new version of the app may have the fix, and gets a trial.</summary>
    public bool IsSetAsideFor(ulong build) => IsSetAside && (build == Build || build == OtherBuild);

    /// <summary>From <see cref="At"/> to the next run.</summary>
    public long Delay(ulong build) =>
        IsSetAsideFor(build) ? Math.Min(MaxRetry, FirstRetry << Math.Min(8, 2 * (Strikes / Full - 2))) : IsSuspect ? BackOff : 0;

    /// <summary>The history if the run's process dies at this stage.</summary>
    public CrashHistory AfterCrash(BeginWork run, long startedAt, int stage, HostBoot victim)
    {
        // A tick's first attempt is not watched, so its second stands for both.
        var score = run.Attempt > 1 ? Math.Max(Score, Full) : Score;
        var weight = score == 0 || stage <= LastQuickStage ? Full : Full - (stage - LastQuickStage);
        var isOld = stage == StageEnds.Length;
        return this with
        {
            Score = isOld ? Full : Math.Min(MaxCount, score + weight),
            Strikes = isOld ? 0 : Strikes,
            Stage = isOld ? LastQuickStage : Math.Max(stage, Stage - 1),
            At = startedAt + (stage == 0 ? 0 : StageEnds[stage - 1]),
            Victim = victim,
            Tick = Score == 0 ? run.Tick : Tick,
            Build = run.Build,
            OtherBuild = run.Build == Build ? OtherBuild : Build,
        };
    }

    /// <param name="isAlone">False if other work was too new to be ruled out, or queue items were still running.</param>
    public CrashHistory WithStrike(bool isAlone) =>
        this with { Strikes = Math.Min(MaxCount, Strikes + (!isAlone ? 1 : Stage <= 1 || !IsWeak ? Full : 2)) };

    /// <summary>Suspects that were lost together are split in four, so 64 are told apart by two more crashes.</summary>
    public CrashHistory Among(int suspects) => NeedsTrial ? this with { TrialSize = (suspects + 3) / 4 } : this;
}
