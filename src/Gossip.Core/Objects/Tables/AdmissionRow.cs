using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>The phase of a pod, as Kubernetes names it.</summary>
enum PodPhase : byte
{
    /// <summary>It is admitted, and not all of its containers have started.</summary>
    Pending,

    /// <summary>It has started.</summary>
    Running,

    /// <summary>All of its containers have ended well and none starts again.</summary>
    Succeeded,

    /// <summary>It has ended, a container of it badly, and none starts again.</summary>
    Failed,
}

/// <summary>How one container does: init containers, sidecars and main ones alike, which it is says the template.</summary>
/// <param name="Since">When its present stage began: for a running one when it started, for a terminated one when it ended.</param>
/// <param name="Reason">As Kubernetes has it: <c>PodInitializing</c>, <c>CrashLoopBackOff</c>, <c>Completed</c> …</param>
readonly record struct ContainerState(
    string Name, ContainerStage Stage, int Restarts, WallTime Since, int ExitCode, string Reason, string Message)
{
    /// <summary>It runs, has started, and its readiness probe passes; of an init container: it succeeded.</summary>
    public bool Ready { get; init; }

    /// <summary>It runs, its postStart hook is done and its startup probe has passed.</summary>
    public bool Started { get; init; }

    /// <summary>How the run before this one ended; null when there was none, or no room to tell.</summary>
    public ContainerEnd? Last { get; init; }

    /// <summary>What its runtime calls it; empty when that is not known, or there was no room to tell.</summary>
    public string Id { get; init; } = "";

    /// <summary>The same of its image.</summary>
    public string ImageId { get; init; } = "";

    /// <summary>Of one that has ended: when it had started; zero when it never did, or there was no room to tell.</summary>
    public WallTime StartedAt { get; init; }
}

/// <summary>How a container ended.</summary>
readonly record struct ContainerEnd(int ExitCode, string Reason, WallTime At)
{
    /// <inheritdoc cref="ContainerState.StartedAt"/>
    public WallTime StartedAt { get; init; }

    /// <summary>Its last words, or its runtime's on it.</summary>
    public string Message { get; init; } = "";
}

/// <summary>
/// Something lately that only the pod's own node saw, for others to show as an event. Its count is told anew when it
/// has doubled, so that n failures of a probe cost log n writes.
/// </summary>
/// <param name="Reason"><c>Unhealthy</c>, <c>Pulled</c>, <c>FailedPostStartHook</c> …</param>
/// <param name="Container">Empty for the pod.</param>
readonly record struct PodNote(string Reason, string Container, string Message, int Count)
{
    /// <summary>What makes two notes of a reason different; what follows it may differ each time.</summary>
    public string Subject => Message.IndexOf(": ", StringComparison.Ordinal) is > 0 and var end ? Message[..end] : Message;
}

/// <summary>Where a container is in its life.</summary>
enum ContainerStage : byte
{
    /// <summary>It has not started, or waits to start again.</summary>
    Waiting,

    /// <summary>Its first process runs.</summary>
    Running,

    /// <summary>It has ended.</summary>
    Terminated,
}

/// <summary>The birth cell of an admission: fixed for ever.</summary>
/// <param name="Says">What else there is to say of it for <c>why</c>: whom it evicted. Mostly empty.</param>
sealed record AdmissionBirth(NodeId Node, PodRun Run, Stamp AdmittedAt, string Says)
{
    /// <summary>Null when it was not auctioned.</summary>
    public Victory? Won { get; init; }

    /// <summary>For people: "won with 71 over 4 other bids, evicting web-1".</summary>
    public string Winner => Won is not { } won ? Says : Says.Length == 0 ? won.ToString() : $"{won}, {Says}";

    /// <summary>Which of its node's devices it has; null for none.</summary>
    public DeviceGrant? Devices { get; init; }

    /// <summary>The pod's when it was admitted: a class that changes later makes nobody a victim.</summary>
    public int Priority { get; init; }

    /// <summary>Its pod's policy: of two copies the later admitted comes first. Alike in all admissions of a pod.</summary>
    public bool KeepsNewest { get; init; }

    /// <summary>It starts beside a running copy, which it is to replace once it is ready.</summary>
    internal bool IsMove { get; init; }

    /// <inheritdoc cref="RunIdentity.Tag"/>
    internal uint Tag { get; init; }
}

/// <summary>The status cell of an admission: its own node overwrites it.</summary>
/// <param name="Rank">0, or raised once a ready copy had to outrank an unready first.</param>
/// <param name="Draining">Final: an earlier admission stands and is ready.</param>
/// <param name="StartedAt">When the pod was prepared; 0 before.</param>
sealed record AdmissionStatus(
    uint Rank, bool Draining, PodPhase Phase, bool Ready, string Ip, WallTime StartedAt,
    ImmutableArray<ContainerState> Containers, string Reason, string Message)
{
    /// <summary>The status at the moment of the admission.</summary>
    public static readonly AdmissionStatus Admitted = new(0, false, PodPhase.Pending, false, "", default, [], "", "");

    /// <summary>For good: the pod is not restarted.</summary>
    public bool HasEnded => Phase is PodPhase.Succeeded or PodPhase.Failed;

    /// <summary>When <see cref="Ready"/> last changed; 0 when it never did.</summary>
    public WallTime ReadySince { get; init; }

    /// <summary>
    /// Its node's incarnation when it told this; 0 before it told anything. A node that was given up, for a restart or a partition, has a
    /// later one when it is back.
    /// </summary>
    public Incarnation ToldAs { get; init; }

    /// <summary>The last few, oldest first.</summary>
    public ImmutableArray<PodNote> Notes { get; init; } = [];

    /// <summary>Whether its account opted out of tokens when it was prepared. Null before that, and on nodes up to 0.4.0.</summary>
    internal bool? AccountOptedOut { get; init; }

    /// <summary>The forecast of its use, to within a quarter. Null while unknown, and for a pod that has always used little.</summary>
    internal Load? Use { get; init; }

    /// <inheritdoc cref="FreePorts.Of"/>
    internal ImmutableArray<ChosenPort> Ports { get; init; } = [];

    /// <summary>Says the same, whenever it was told; records compare arrays by reference.</summary>
    public bool SaysTheSame(AdmissionStatus other) =>
        this with { Containers = other.Containers, Notes = other.Notes, Ports = other.Ports, ToldAs = other.ToldAs } == other
        && Ports.AsSpan().SequenceEqual(other.Ports.AsSpan())
        && Containers.AsSpan().SequenceEqual(other.Containers.AsSpan()) && Notes.AsSpan().SequenceEqual(other.Notes.AsSpan());
}
