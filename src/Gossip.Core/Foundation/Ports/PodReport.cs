using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>What a runtime tells the core. A report on a pod that the core does not know is ignored.</summary>
abstract record PodReport;

/// <summary>The pod has an address; its containers may start.</summary>
sealed record PodPrepared(PodRun Pod, string Ip) : PodReport;

/// <summary>
/// The pod cannot be prepared here, or not be here any longer (<c>Evicted</c>: it outgrew a limit of the node's disk).
/// The core withdraws it, and others may have it.
/// </summary>
sealed record PodFailed(PodRun Pod, string Reason, string Message) : PodReport
{
    /// <summary>The name of a volume that must exist and does not; null if the pod failed for another reason.</summary>
    internal string? LostVolume { get; init; }
}

/// <summary>Something on the way to a container's start that people like to know: <c>Pulling</c>, <c>Pulled</c>. Decides nothing.</summary>
sealed record ContainerProgress(PodRun Pod, string Container, int Attempt, string Reason, string Message) : PodReport;

/// <summary>A container's first process runs.</summary>
sealed record ContainerStarted(PodRun Pod, string Container, int Attempt, WallTime At) : PodReport
{
    /// <summary>What the runtime calls it, as <c>docker://4f66ad9a0b2e</c>; at most 32 bytes are told.</summary>
    public string Id { get; init; } = "";

    /// <summary>What the runtime calls its image, as <c>sha256:9c7a54a9a43c</c>; at most 32 bytes are told.</summary>
    public string ImageId { get; init; } = "";
}

/// <summary>
/// It did not come to a start, for a reason outside of the container: <c>ErrImagePull</c>, <c>ErrImageNeverPull</c>,
/// <c>InvalidImageName</c>, <c>CreateContainerError</c>. Tried again after a back-off, whatever the restart policy.
/// </summary>
sealed record ContainerNotStarted(PodRun Pod, string Container, int Attempt, string Reason, string Message, WallTime At) : PodReport;

/// <summary>A container ended, or its command could not be run (<c>StartError</c>).</summary>
/// <param name="ExitCode">128 + n for signal n, as a shell has it.</param>
/// <param name="Reason"><c>Completed</c>, <c>Error</c>, <c>OOMKilled</c>, <c>StartError</c>.</param>
/// <param name="Message">In its own last words where it has any, else in the runtime's.</param>
sealed record ContainerExited(
    PodRun Pod, string Container, int Attempt, int ExitCode, string Reason, string Message, WallTime At) : PodReport;

/// <summary>A probe or hook has an answer.</summary>
/// <param name="Message">What it said, cut; for a failure why.</param>
sealed record ActionEnded(PodRun Pod, string Container, int Attempt, ActionPurpose Purpose, bool Passed, string Message) : PodReport;

/// <summary>Nothing of the pod runs any more, and what it held is free.</summary>
sealed record PodStopped(PodRun Pod) : PodReport;

/// <summary>The first report after a start: what still runs from this node's earlier life, possibly nothing.</summary>
sealed record PodsSurvived(ImmutableArray<SurvivingPod> Pods) : PodReport;

/// <summary>A runtime's engine is gone; what became of its pods nobody can say. Nothing more is heard of them until it returns.</summary>
/// <param name="Runtime">Its first class; see <c>IPodRuntime.Classes</c>.</param>
sealed record RuntimeLost(string Runtime, string Message) : PodReport
{
    /// <summary>
    /// Every class whose pods it runs on this node; those that another runtime serves here are not among them. Empty for its first alone.
    /// </summary>
    public ImmutableArray<string> Classes { get; init; } = [];
}

/// <summary>It is back, and this is what still runs there. A pod that is not among them ended.</summary>
sealed record RuntimeReturned(string Runtime, ImmutableArray<SurvivingPod> Pods) : PodReport;

/// <summary>
/// The images that are on this node now, of all its engines. Told when they changed, and not more often than once a minute.
/// </summary>
sealed record ImagesHeld(NodeImages Images) : PodReport;

/// <param name="ExitCode">Null while it runs.</param>
sealed record SurvivingContainer(string Name, int Attempt, WallTime StartedAt, int? ExitCode)
{
    /// <summary>As in <see cref="ContainerExited"/>, where the runtime still knows; else empty.</summary>
    public string Reason { get; init; } = "";

    /// <summary>As above.</summary>
    public string Message { get; init; } = "";
}

/// <param name="Runtime">The runtime's first class.</param>
sealed record SurvivingPod(string Runtime, PodLaunch Launch, string Ip, ImmutableArray<SurvivingContainer> Containers)
{
    /// <summary>Only its files and logs are left, as after a reboot. It waits to be prepared again, or stopped.</summary>
    public bool IsSuspended { get; init; }

    public static SurvivingPod Suspended(string runtime, PodLaunch launch) => new(runtime, launch, "", []) { IsSuspended = true };
}
