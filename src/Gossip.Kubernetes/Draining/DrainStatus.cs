using System.Text.Json.Serialization;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

enum DrainState { Running, Drained, Failed, Stopped }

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
