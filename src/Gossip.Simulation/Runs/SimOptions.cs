using System.Collections.Immutable;
using Gossip.Simulation.Library;

namespace Gossip.Simulation.Runs;

/// <summary>What <c>gossip sim</c> is asked to do.</summary>
/// <param name="Seeds">How many runs, with seeds from <paramref name="FirstSeed"/> on.</param>
/// <param name="Parallelism">How many at a time; the results do not depend on it.</param>
public sealed record SimOptions(int Nodes, int Pods, int Seeds, ulong FirstSeed = 1, int Parallelism = 1)
{
    /// <summary>
    /// Small clusters whose pods have every rule of placement, instead of many faults and simple pods; <see cref="Pods"/> counts workloads.
    /// </summary>
    public bool AnyRules { get; init; }

    /// <summary>
    /// Ordinary use without faults, under stricter invariants. <see cref="Nodes"/> is the largest cluster, and <see cref="Pods"/> the most
    /// replicas of one workload.
    /// </summary>
    public bool NoFaults { get; init; }

    /// <summary>Five nodes without pods, whose clients elect a leader and write Leases. Their number is not asked for.</summary>
    public bool Registers { get; init; }

    /// <summary>Up to five hosts that find each other late and are all replaced three times. Their number is not asked for.</summary>
    public bool Deployments { get; init; }

    /// <summary>One of <see cref="LibraryFeatures"/>, used by host apps under faults. The number of nodes is not asked for.</summary>
    public string? Library { get; init; }

    /// <summary>The values of <see cref="Library"/>.</summary>
    public static string[] LibraryFeatures => [.. LibraryScenarios.ByName.Keys];

    /// <summary>Beside all other faults disks forget: bits of logs and snapshots turn, files are gone.</summary>
    public bool RottenDisks { get; init; }

    /// <summary>Also calls workloads that have an idle timeout.</summary>
    public bool Sleep { get; init; }

    /// <summary>Of what a seed draws to go wrong, the numbers of what does; null for all.</summary>
    public ImmutableArray<int>? Only { get; init; }

    /// <summary>A seed that breaks a rule is run again with less, and what is left of it is reported.</summary>
    public bool Shrinks { get; init; }

    public const int NodesMax = 1000;
    public const int PodsMax = 100_000;
}

/// <summary>How far a run is.</summary>
public sealed record SimProgress(int SeedsDone, int Seeds, long Events, int Violations);

/// <summary>What came of it.</summary>
/// <param name="Events">Inputs handled by node machines, over all seeds.</param>
/// <param name="CoreSeconds">Time that processors gave to this process meanwhile: it does not grow when the machine is busy.</param>
/// <param name="Hash">Over the trace hashes of all seeds in order: equal options give equal hashes, in any process.</param>
/// <param name="Sometimes">How often each rare path ran; 0 for those that should have, some time.</param>
/// <param name="SlowestConvergence">Virtual time from the heal to agreement in the slowest of the seeds.</param>
public sealed record SimReport(
    int SeedsRun, long Events, double WallSeconds, double CoreSeconds, IReadOnlyList<Violation> Violations, ulong Hash,
    IReadOnlyDictionary<string, long> Sometimes, TimeSpan SlowestConvergence)
{
    /// <summary>Faults that were never drawn, and ways back from them that no run took: of those nothing was shown.</summary>
    public IEnumerable<string> NeverRan => Sometimes.Where(path => path.Value == 0).Select(path => path.Key);

    /// <summary>Virtual time that was searched, summed over the nodes.</summary>
    public double NodeSeconds { get; init; }

    public double NodeSecondsPerCoreSecond => CoreSeconds > 0 ? NodeSeconds / CoreSeconds : 0;
    public double EventsPerSecond => WallSeconds > 0 ? Events / WallSeconds : 0;
    public double EventsPerCoreSecond => CoreSeconds > 0 ? Events / CoreSeconds : 0;
    public string HashText => Hash.ToString("x16", System.Globalization.CultureInfo.InvariantCulture);
}
