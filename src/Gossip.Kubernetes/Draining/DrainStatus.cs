using System.Text.Json.Serialization;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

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

enum DrainState { Running, Drained, Failed, Stopped }

enum DrainLineKind
{
    /// <summary>A pod has come further.</summary>
    Pod,

    /// <summary>Anything else has.</summary>
    Result,

    /// <summary>A volume's move has reached its next phase.</summary>
    Phase,
    Note,
    Warning,
}

sealed record DrainLine(DrainLineKind Kind, string Text);

/// <summary>How far a drain is, or how it has ended.</summary>
/// <param name="Id">Tells it from the next drain of the node.</param>
/// <param name="IsEvicting">It is at the node's pods now.</param>
/// <param name="Activity">The progress of a volume's move; empty while none moves.</param>
/// <param name="Error">Why it has failed or stopped, with <paramref name="Details"/> as further lines.</param>
/// <param name="Log">All that it has reported, or the part that a client has requested.</param>
sealed record DrainStatus(
    string Id, DrainState State, bool IsEvicting, string Activity, string Error, IReadOnlyList<string> Details,
    IReadOnlyList<DrainedPod> Pods, IReadOnlyList<DrainedGroup> HostApps, IReadOnlyList<DrainedVolume> Volumes,
    IReadOnlyList<DrainedReplica> Replicas, IReadOnlyList<DrainLine> Log)
{
    [JsonIgnore]
    public bool IsRunning => State == DrainState.Running;

    /// <exception cref="ActionFailure">It has ended without its result.</exception>
    public void CheckDrained()
    {
        if (State != DrainState.Drained) throw new ActionFailure(Error, Details);
    }
}

/// <param name="Drain">The node's last drain; null if none is known.</param>
/// <param name="IsOutdated">It has ended, and the node has been changed since, as by an uncordon.</param>
sealed record DrainResponse(DrainStatus? Drain, bool IsOutdated = false);
