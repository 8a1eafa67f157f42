using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>
/// What the core wants of a node's pods. Every command is idempotent: it says what should be, not what to change.
/// Commands that name a container are carried out in order for that container and beside those for others; the rest
/// in order for the whole pod.
/// </summary>
/// <param name="Runtime">The runtime class that the manifest asked for; see <see cref="RuntimeNames"/>.</param>
abstract record PodCommand(PodRun Pod, string Runtime);

/// <summary>
/// Give the pod its address, its volumes and whatever else its containers share. Answered by <see cref="PodPrepared"/>,
/// <see cref="PodFailed"/> or <see cref="PortsTaken"/>.
/// </summary>
sealed record PreparePod(PodRun Pod, string Runtime, PodLaunch Launch, ImmutableArray<VolumeFiles> Files) : PodCommand(Pod, Runtime);

/// <summary>A ConfigMap, a Secret or a label changed: have these files in the pod's volumes, all at once. No answer.</summary>
sealed record UpdateFiles(PodRun Pod, string Runtime, ImmutableArray<VolumeFiles> Files) : PodCommand(Pod, Runtime);

/// <summary>
/// Start one container of a prepared pod, fetching its image first where it must. Answered by
/// <see cref="ContainerStarted"/>, <see cref="ContainerNotStarted"/> or <see cref="ContainerExited"/>.
/// </summary>
sealed record StartContainer(PodRun Pod, string Runtime, ContainerStart Start) : PodCommand(Pod, Runtime);

/// <summary>
/// End one attempt of a container (SIGTERM, then SIGKILL to all of it once the grace is over); the pod stays. Answered
/// by its <see cref="ContainerExited"/>, or by nothing when it does not run.
/// </summary>
sealed record StopContainer(PodRun Pod, string Runtime, string Container, int Attempt, TimeSpan Grace) : PodCommand(Pod, Runtime);

/// <summary>
/// Probe a running container, or run one of its hooks. Answered by <see cref="ActionEnded"/>, within <paramref name="Within"/> or as
/// failed.
/// </summary>
/// <param name="Ip">The pod's address.</param>
sealed record RunAction(
    PodRun Pod, string Runtime, string Container, int Attempt, ActionPurpose Purpose, PodAction Action, string Ip, TimeSpan Within)
    : PodCommand(Pod, Runtime);

/// <summary>
/// End every container (SIGTERM, then SIGKILL to the whole group once the grace is over) and free whatever the pod
/// held. Answered by <see cref="PodStopped"/>, also for a pod that the runtime does not know.
/// </summary>
sealed record StopPod(PodRun Pod, string Runtime, TimeSpan Grace) : PodCommand(Pod, Runtime)
{
    /// <summary>The pod starts here again after the boot, so it is only suspended.</summary>
    public bool KeepsFiles { get; init; }

    /// <summary>Null if nobody could ask for its logs afterwards.</summary>
    public LogsToSave? Logs { get; init; }
}

/// <summary>The containers whose last log outlives their pod, as the previous log of their replica.</summary>
sealed record LogsToSave(PodId Replica, ImmutableArray<string> Containers)
{
    /// <summary>A peer that gets a copy, because this machine is about to be switched off.</summary>
    public (string Name, NodeAddress Address)? CopyTo { get; init; }

    /// <summary>The pod ended with its machine or engine, at a time that only its last line tells.</summary>
    public bool WasLost { get; init; }
}

/// <summary>All containers have ended for good: free what the pod holds, but for its logs. No answer.</summary>
sealed record RestPod(PodRun Pod, string Runtime) : PodCommand(Pod, Runtime);

/// <summary>
/// Let nothing of a singleton live beyond that moment of the node's monotonic clock, unless another such command came, whatever
/// becomes of the node's process. Not held up by other commands for the pod. No answer but the containers' ends.
/// </summary>
sealed record LeasePod(PodRun Pod, string Runtime, Instant Until) : PodCommand(Pod, Runtime);

/// <summary>All that a runtime needs to know to run a pod; it keeps it beside the pod, to adopt it later. Holds no secret.</summary>
sealed record PodLaunch(
    PodRun Pod, string Name, string Namespace, string Uid, string NodeName, PodTemplate Template)
{
    /// <summary>What its containers find as <c>/etc/resolv.conf</c>; empty for the machine's own.</summary>
    public string Resolver { get; init; } = "";

    /// <summary>Where its address is to be, as <c>100.64.6.0/23</c>; empty for the runtime's own choice.</summary>
    public string Range { get; init; } = "";

    /// <summary>Where queries to Docker's resolver address are to go; null for nowhere. Not stored with a running pod.</summary>
    internal Ipv4? DockerResolver { get; init; }

    /// <summary>The node's address, if it has changed since the runtime was created; else null.</summary>
    internal string? HostIp { get; init; }
}

/// <summary>One attempt of one container, with everything that had to be looked up for it.</summary>
/// <param name="Attempt">From 0; grows with each restart.</param>
/// <param name="Environment">Resolved and expanded, each name once, in the order in which they were declared.</param>
/// <param name="Credentials">For registries, when the image has to be pulled.</param>
sealed record ContainerStart(
    string Container, int Attempt, ImmutableArray<KeyValuePair<string, string>> Environment, ImmutableArray<RegistryCredential> Credentials)
{
    /// <summary>What it is, for a container that came to the pod after it was prepared; null for those of its template.</summary>
    public ContainerSpec? Added { get; init; }

    /// <summary>Null for the one that the pod was prepared with. A bare Pod's images can change.</summary>
    internal string? Image { get; init; }

    /// <summary>For a host app's code: its replica number, and its workload's desired count as of this start.</summary>
    internal (int Ordinal, int Count)? Replica { get; init; }

    internal InstanceStart? Instance { get; init; }

    /// <inheritdoc cref="ImageRequest.IsWake"/>
    internal bool IsWake { get; init; }

    /// <summary>The devices that the container may use; null on a node that declares none. Nothing in a manifest can add one.</summary>
    internal ImmutableArray<NodeDevice>? Devices { get; init; }

    /// <summary>The template with the added container or the changed image; null if it has that already.</summary>
    internal PodTemplate? ApplyTo(PodTemplate pod) =>
        pod.Find(Container) is not { } known ? Added is null ? null : pod.With(Added)
        : Image is not null && Image != known.Image ? pod.WithImage(Container, Image) : null;

    /// <summary>A start that needs neither variables nor secrets.</summary>
    public static ContainerStart Bare(string container, int attempt) => new(container, attempt, [], []);
}

/// <param name="Registry">Host, with its port where it has one. <c>*</c> stands for any part of one DNS label.</param>
sealed record RegistryCredential(string Registry, string User, string Password)
{
    /// <summary>The prefix of the repositories that it is for, such as <c>team/app</c>; empty for all.</summary>
    public string Path { get; init; } = "";

    /// <summary>Stands for the user and password in what a node stores, without giving them away.</summary>
    internal string Fingerprint() => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{User}\0{Password}")));

    /// <summary>Without the password: logs print records.</summary>
    public override string ToString() => $"{User} at {Registry}";
}

/// <summary>Everything that one volume of files holds.</summary>
sealed record VolumeFiles(string Volume, ImmutableArray<VolumeFile> Files);

/// <param name="Path">Relative to the volume, with <c>/</c>, without <c>..</c>.</param>
/// <param name="Mode">As in chmod.</param>
sealed record VolumeFile(string Path, ReadOnlyMemory<byte> Content, int Mode);

/// <summary>What a <see cref="RunAction"/> is for.</summary>
enum ActionPurpose : byte
{
    /// <summary>The startup probe.</summary>
    Startup,

    /// <summary>The liveness probe.</summary>
    Liveness,

    /// <summary>The readiness probe.</summary>
    Readiness,

    /// <summary>The hook after the start.</summary>
    PostStart,

    /// <summary>The hook before the stop.</summary>
    PreStop,

    /// <summary>Whether a port accepts connections, before and during a move.</summary>
    PortCheck,
}

/// <summary>What a run of a host app's instance is given.</summary>
/// <param name="IsRerun">Another process ran it before, and may have died of it.</param>
sealed record InstanceStart(string Key, ReadOnlyMemory<byte> Argument, bool IsRerun);
