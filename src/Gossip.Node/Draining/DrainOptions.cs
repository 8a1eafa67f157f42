namespace Gossip.Node.Draining;

/// <summary><c>gossip leave</c> asks its user between the parts, so it requests them one by one.</summary>
enum DrainPart { All, Volumes, Replicas, Pods }

/// <param name="StopsFirst">Evicts pods without waiting for their replacements, as kubectl drain does.</param>
/// <param name="DeletesFiles">The user has agreed that the files of emptyDirs are deleted.</param>
/// <param name="MovesVolumes">Also copies the volumes that are not replicated.</param>
/// <param name="AllowsDegraded">Only warns of replicated volumes that have one current copy.</param>
/// <param name="TimeoutSeconds">Counts from the cordon; zero for none.</param>
sealed record DrainOptions(
    bool StopsFirst = false, bool DeletesFiles = false, bool MovesVolumes = false, bool AllowsDegraded = false,
    double TimeoutSeconds = 0, DrainPart Part = DrainPart.All)
{
    /// <summary>The longest that a timer of .NET runs.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(49);

    public bool DoesTheSameAs(DrainOptions other) => this == other with { TimeoutSeconds = TimeoutSeconds };
}
