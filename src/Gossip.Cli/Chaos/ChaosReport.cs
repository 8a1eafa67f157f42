namespace Gossip.Cli.Chaos;

/// <summary>One fault of the run.</summary>
/// <param name="HealedAfter">Seconds from its end until all knew each other and each copy ran once; null when that did not come.</param>
sealed record ChaosFault(string What, double Lasted, double? HealedAfter)
{
    /// <summary>What did not work although it should have, during the fault or after it.</summary>
    public IReadOnlyList<string> Stalled { get; set; } = [];
}

/// <summary>The history of one feature of the library.</summary>
/// <param name="Doubled">Includes what the feature allows under faults, such as a second run of a queue item.</param>
/// <param name="Late">Runs that began over two seconds after they were due, or after the last holder's end.</param>
/// <param name="Violations">Broken promises.</param>
sealed record ChaosFeature(string Name, int Runs, int Lost, int Doubled, int Late, double MaxDelay, IReadOnlyList<string> Violations)
{
    public IReadOnlyList<ChaosOverlap> Overlaps { get; set; } = [];
}

/// <summary>Two holders of one lock or exclusive shard.</summary>
/// <param name="IsPausedHolder">The lease expired during a pause, and the late holder had the older token.</param>
/// <param name="IsViolation">The lock was broken, or a paused holder went on for over a second after it had resumed.</param>
/// <param name="Events">Faults, log entries and uses of the tokens, in seconds since the newer token's first use.</param>
sealed record ChaosOverlap(string What, bool IsPausedHolder, bool IsViolation, IReadOnlyList<string> Events);

/// <summary>What really ran, counted on the machine whatever the nodes believed.</summary>
/// <param name="SecondsTooFew">Time with fewer copies than wanted.</param>
/// <param name="OverTime">Each time that the number changed.</param>
sealed record ChaosCopies(
    int Wanted, int Least, int Most, double SecondsTooFew, double SecondsTooMany, IReadOnlyList<CopyCount> OverTime);

/// <param name="At">Seconds since the first fault.</param>
sealed record CopyCount(double At, int Copies);

/// <param name="Lost">What a node shows otherwise in the end than it was acknowledged, one by one.</param>
sealed record ChaosWrites(int Acknowledged, int Unanswered, IReadOnlyList<string> Lost);

/// <summary>The pods and jobs of one class of work.</summary>
/// <param name="Doubled">Runs that were repeats, or that overlapped with another. Only the class "never twice" forbids that.</param>
sealed record ChaosWork(string Class, int Runs, int Doubled, IReadOnlyList<string> Violations)
{
    public const string Replicated = "replicated", AtLeastOnce = "at least once", NeverTwice = "never twice";

    public static ChaosWork[] SumByClass(IEnumerable<ChaosWork> parts) =>
    [
        .. from part in parts
           group part by part.Class into same
           select new ChaosWork(
               same.Key, same.Sum(one => one.Runs), same.Sum(one => one.Doubled), [.. same.SelectMany(one => one.Violations)]),
    ];
}

/// <summary>The whole run, as <c>--json</c> prints it.</summary>
sealed record ChaosReport(
    int Seed, double Seconds, IReadOnlyList<ChaosFault> Faults, ChaosCopies Copies, ChaosWrites Writes, IReadOnlyList<ChaosFeature> Library)
{
    public IReadOnlyList<ChaosWork> Work { get; set; } = [];

    public bool Held => Writes.Lost.Count == 0 && Faults.All(fault => fault.HealedAfter is not null && fault.Stalled.Count == 0)
        && Library.All(feature => feature.Violations.Count == 0) && Work.All(work => work.Violations.Count == 0);
}
