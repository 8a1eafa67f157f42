using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Gossip.Core.Templates;

/// <summary>What a container is to its pod.</summary>
enum ContainerRole : byte
{
    /// <summary>What the pod is for. All of them run at once.</summary>
    Main,

    /// <summary>Runs to its success before the next one starts, and before any main container does.</summary>
    Init,

    /// <summary>
    /// An init container with <c>restartPolicy: Always</c>: once it has started the next may, and it ends after the main ones.
    /// </summary>
    Sidecar,

    /// <summary>
    /// Came to the pod while it ran, for somebody who looks into it: it starts at once, never again, and ends with the pod, which does not
    /// wait for it.
    /// </summary>
    Ephemeral,
}

/// <summary>
/// When an image is fetched. The default is <see cref="Always"/> for the tag <c>latest</c> or none, else <see cref="IfNotPresent"/>.
/// </summary>
enum PullPolicy : byte
{
    /// <summary>When the node does not hold it.</summary>
    IfNotPresent,

    /// <summary>Before each start.</summary>
    Always,

    /// <summary>Never: it must be there.</summary>
    Never,
}

/// <summary>A port that a container listens on; <paramref name="HostPort"/> 0 means none on the host.</summary>
readonly record struct ContainerPort(string Name, ushort Number, ushort HostPort, PortProtocol Protocol)
{
    /// <summary>The host address on which <see cref="HostPort"/> is published, as written in the manifest; null for all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] // the pod file stays as earlier releases wrote it
    public string? HostIp { get; init; }
}

/// <summary>
/// One variable of a container: literal, unless one of the others says where its value comes from. All are resolved
/// when the container starts (<c>Pods/Configuration</c>), so runtimes see names and values only.
/// </summary>
/// <param name="FieldPath">metadata.name, metadata.labels['x'], status.podIP, spec.nodeName …</param>
readonly record struct EnvironmentVariable(string Name, string Value, string? FieldPath)
{
    /// <summary>A key of a ConfigMap or Secret.</summary>
    public ConfigKey? Key { get; init; }

    /// <summary>An amount that a container may have.</summary>
    public ResourceField? Resource { get; init; }
}

/// <summary>A container's end after which it starts again.</summary>
/// <param name="Codes">Exit codes.</param>
/// <param name="IsOther">Any code but these.</param>
readonly record struct RestartRule(ImmutableArray<int> Codes, bool IsOther)
{
    /// <summary>Whether it is about an end with this code.</summary>
    public bool Fits(int exitCode) => Codes.Contains(exitCode) != IsOther;
}

/// <summary>All keys of a ConfigMap or Secret as variables, each behind a prefix.</summary>
readonly record struct EnvironmentSource(ConfigRef From, string Prefix);

/// <summary>A volume of the pod as one container sees it.</summary>
/// <param name="Path">Absolute, where it appears.</param>
/// <param name="SubPath">The part of the volume that appears there; empty for the whole.</param>
readonly record struct VolumeMount(string Volume, string Path, string SubPath, bool ReadOnly)
{
    /// <summary>The sub path names variables of the container, as <c>$(POD_NAME)</c>.</summary>
    public bool IsExpanded { get; init; }

    /// <summary>What is mounted below it later is seen on the other side too: empty for no, <c>rslave</c> or <c>rshared</c>.</summary>
    public string Propagation
    {
        get => field ?? ""; // a struct read from a pod file of format 1 runs no initializer
        init => field = value.Length == 0 ? null : value;
    }
}

/// <summary>As whom and with which rights a container runs; the container's own settings over the pod's.</summary>
sealed record SecuritySettings
{
    internal const string NoAppArmorProfile = "unconfined";

    /// <summary>Nothing is asked for.</summary>
    public static readonly SecuritySettings None = new();

    /// <summary>The user id; null leaves it to the image.</summary>
    public long? RunAsUser { get; init; }

    /// <summary>The group id; null leaves it to the image.</summary>
    public long? RunAsGroup { get; init; }

    /// <summary>Whether a start as root is refused.</summary>
    public bool RunAsNonRoot { get; init; }

    /// <summary>Further group ids.</summary>
    public ImmutableArray<long> Groups { get; init; } = [];

    /// <summary>Whether the container's root file system cannot be written.</summary>
    public bool ReadOnlyRoot { get; init; }

    /// <summary>Whether nothing is kept from it.</summary>
    public bool Privileged { get; init; }

    /// <summary>Whether it may call all of the kernel's functions, also those that are usually kept from containers.</summary>
    public bool Unconfined { get; init; }

    /// <summary>A profile that is loaded on the node, or <c>unconfined</c>; null for the runtime's default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] // the pod file stays as earlier releases wrote it
    public string? AppArmorProfile { get; init; }

    /// <summary>Whether its programs cannot gain rights.</summary>
    public bool NoNewPrivileges { get; init; }

    /// <summary>Without <c>CAP_</c>, as in manifests; <c>ALL</c> for all.</summary>
    public ImmutableArray<string> AddCapabilities { get; init; } = [];

    /// <summary>Capabilities that are taken away, by name.</summary>
    public ImmutableArray<string> DropCapabilities { get; init; } = [];
}

/// <summary>One container of a pod, as far as placing, starting and watching it goes.</summary>
/// <param name="Requests">What placement counts; limits where only limits were given.</param>
/// <param name="Limits">What the runtime enforces where it can; zero parts mean none.</param>
sealed record ContainerSpec(
    string Name,
    string Image,
    ImmutableArray<string> Command,
    ImmutableArray<string> Args,
    ImmutableArray<EnvironmentVariable> Environment,
    string WorkingDirectory,
    ImmutableArray<ContainerPort> Ports,
    Resources Requests,
    Resources Limits)
{
    internal const string DefaultMessagePath = "/dev/termination-log";

    /// <summary>Amounts that it sets to zero, such as <c>limits.cpu</c>. Unlike those that it leaves out, they get no default.</summary>
    internal ImmutableArray<string> ZeroAmounts { get; init; } = [];

    /// <summary>Whether it starts before the others, beside them, or is one of them.</summary>
    public ContainerRole Role { get; init; }

    /// <summary>Whether it starts again once it has ended; null for as its pod says.</summary>
    public PodRestartPolicy? RestartPolicy { get; init; }

    /// <summary>Ends after which it starts again whatever its policy says.</summary>
    public ImmutableArray<RestartRule> RestartRules { get; init; } = [];

    /// <summary>What it is asked to end with, as <c>SIGQUIT</c>; empty for what its image says, or SIGTERM.</summary>
    public string StopSignal { get; init; } = "";

    /// <summary>When its image is pulled.</summary>
    public PullPolicy PullPolicy { get; init; }

    /// <summary>ConfigMaps and Secrets whose keys become variables.</summary>
    public ImmutableArray<EnvironmentSource> EnvironmentFrom { get; init; } = [];

    /// <summary>Where its volumes are.</summary>
    public ImmutableArray<VolumeMount> Mounts { get; init; } = [];

    /// <summary>What it may do on the machine.</summary>
    public SecuritySettings Security { get; init; } = SecuritySettings.None;

    /// <summary>The probe that must pass before the others begin; null when there is none.</summary>
    public Probe? Startup { get; init; }

    /// <summary>The probe whose failure restarts the container; null when there is none.</summary>
    public Probe? Liveness { get; init; }

    /// <summary>The probe that says whether the container takes traffic; null when there is none.</summary>
    public Probe? Readiness { get; init; }

    /// <summary>What is done right after its start; null when nothing.</summary>
    public PodAction? PostStart { get; init; }

    /// <summary>What is done before its stop; null when nothing.</summary>
    public PodAction? PreStop { get; init; }

    /// <summary>The file, as the container sees it, by which it says why it ended.</summary>
    public string MessagePath { get; init; } = DefaultMessagePath;

    /// <summary>Where that file says nothing, the end of its log does, if it failed.</summary>
    public bool LogIsMessage { get; init; }

    /// <summary>Standard input stays open for those who attach.</summary>
    public bool Stdin { get; init; }

    /// <summary>Standard input is closed when the first client that attached has ended its input.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StdinOnce { get; init; }

    /// <summary>It runs on a terminal; its output and errors are one stream.</summary>
    public bool Terminal { get; init; }

    /// <summary>Of an ephemeral container: the one whose processes it sees; empty for none.</summary>
    public string Target { get; init; } = "";
}
