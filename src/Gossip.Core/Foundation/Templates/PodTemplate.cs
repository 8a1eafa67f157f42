using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip;

/// <summary>
/// A pod as the scheduler sees it. A host app gets one in <see cref="IFilter"/> and <see cref="IScore"/>.
/// </summary>
// The manifest's own JSON stays in the object's cells, with everything that this view does not know.
// Runtimes store a running pod's template as JSON: its public properties, and the internal ones that have [JsonInclude].
public sealed record PodTemplate
{
    [JsonConstructor]
    internal PodTemplate(
        ulong Hash, Labels Labels, Labels Annotations, ImmutableArray<ContainerSpec> Containers, Resources Requests,
        Labels NodeSelector, ImmutableArray<Toleration> Tolerations, ImmutableArray<HostPort> HostPorts, string RuntimeClass,
        string NodeName, PodRestartPolicy RestartPolicy, TimeSpan TerminationGrace, TimeSpan? LossGrace)
    {
        this.Hash = Hash;
        this.Labels = Labels;
        this.Annotations = Annotations;
        this.Containers = Containers;
        this.Requests = Requests;
        this.NodeSelector = NodeSelector;
        this.Tolerations = Tolerations;
        this.HostPorts = HostPorts;
        this.RuntimeClass = RuntimeClass;
        this.NodeName = NodeName;
        this.RestartPolicy = RestartPolicy;
        this.TerminationGrace = TerminationGrace;
        this.LossGrace = LossGrace;
    }

    /// <summary>Stable hash of the template's canonical bytes; part of every pod's id.</summary>
    [JsonInclude]
    internal ulong Hash { get; init; }

    /// <summary>The pod's labels.</summary>
    public Labels Labels { get; init; }

    /// <summary>The pod's annotations.</summary>
    public Labels Annotations { get; init; }

    [JsonInclude]
    internal ImmutableArray<ContainerSpec> Containers { get; init; }

    /// <summary>Of the whole pod: containers summed, one pod.</summary>
    public Resources Requests { get; init; }

    /// <summary>The labels that its node must have.</summary>
    public Labels NodeSelector { get; init; }

    [JsonInclude]
    internal ImmutableArray<Toleration> Tolerations { get; init; }

    [JsonInclude]
    internal ImmutableArray<HostPort> HostPorts { get; init; }

    /// <summary>Which runtime runs it; <c>containers</c> when the manifest names none.</summary>
    public string RuntimeClass { get; init; }

    /// <summary>The only node it may run on, or empty.</summary>
    public string NodeName { get; init; }

    [JsonInclude]
    internal PodRestartPolicy RestartPolicy { get; init; }

    /// <summary>How long its containers have between SIGTERM and SIGKILL.</summary>
    public TimeSpan TerminationGrace { get; init; }

    /// <summary>
    /// How long after its node's death it is replaced; null for the cluster's default. Annotation <c>gossip.dev/loss-grace</c>.
    /// </summary>
    public TimeSpan? LossGrace { get; init; }

    /// <summary>In the order in which they start: init containers and sidecars.</summary>
    [JsonInclude]
    internal ImmutableArray<ContainerSpec> InitContainers { get; init; } = [];

    /// <summary>What came to one run of the pod later. No workload's template has any.</summary>
    [JsonInclude]
    internal ImmutableArray<ContainerSpec> EphemeralContainers { get; init; } = [];

    /// <summary>The service account that it is at the API.</summary>
    public string ServiceAccount { get; init; } = "default";

    /// <summary>It gets a token even if its account has <c>automountServiceAccountToken: false</c>.</summary>
    internal bool InsistsOnToken { get; init; }

    /// <summary>It neither names an account nor says whether it wants a token. See <see cref="ApiAccess.WithDefaultToken"/>.</summary>
    internal bool LeavesTokenToNode { get; init; }

    /// <summary>Types of conditions that others must set to True before it is ready. A default array for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonInclude]
    internal ImmutableArray<string> ReadinessGates { get; init; }

    /// <summary><c>shareProcessNamespace</c>: its containers see each other's processes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonInclude]
    internal bool SharesProcesses { get; init; }

    /// <summary>The volumes that its containers mount.</summary>
    [JsonInclude]
    internal ImmutableArray<Volume> Volumes { get; init; } = [];

    /// <summary>Which nodes will do, and which are better.</summary>
    [JsonInclude]
    internal NodeAffinity NodeAffinity { get; init; } = NodeAffinity.None;

    /// <summary>Which pods it must or would be near to, or away from.</summary>
    [JsonInclude]
    internal PodAffinity PodAffinity { get; init; } = PodAffinity.None;

    /// <summary>How its copies spread over zones or nodes.</summary>
    [JsonInclude]
    internal ImmutableArray<TopologySpread> TopologySpread { get; init; } = [];

    /// <summary>Names of what it waits for: while there is any, nobody is asked to run it.</summary>
    [JsonInclude]
    internal ImmutableArray<string> SchedulingGates { get; init; } = [];

    /// <summary>Empty: the default's, if there is one.</summary>
    public string PriorityClassName { get; init; } = "";

    /// <summary>Whether it may have pods of lower priority evicted when it fits nowhere; null: as its class says.</summary>
    [JsonInclude]
    internal bool? MayPreempt { get; init; }

    /// <summary>The pod's name unless the manifest says otherwise.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>The service below whose name the pod has its own.</summary>
    public string Subdomain { get; init; } = "";

    /// <summary><c>setHostnameAsFQDN</c>: its machine's name is its whole name below the subdomain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonInclude]
    internal bool HasFullHostname { get; init; }

    /// <summary>Whom its programs ask for addresses.</summary>
    [JsonInclude]
    internal PodDns Dns { get; init; } = PodDns.Usual;

    /// <summary>Names that it knows without asking.</summary>
    [JsonInclude]
    internal ImmutableArray<HostAlias> HostAliases { get; init; } = [];

    /// <summary>Its containers are told of services in their environment.</summary>
    [JsonInclude]
    internal bool HasServiceVariables { get; init; } = true;

    /// <summary>It has the node's network instead of its own.</summary>
    public bool HostNetwork { get; init; }

    /// <summary>Its containers see the node's processes, and may do to them what their user may.</summary>
    [JsonInclude]
    internal bool HostProcesses { get; init; }

    /// <summary>It has the node's shared memory, semaphores and queues.</summary>
    [JsonInclude]
    internal bool HostIpc { get; init; }

    /// <summary>Settings of the kernel for its own network and memory, as <c>net.core.somaxconn</c>.</summary>
    [JsonInclude]
    internal ImmutableArray<KeyValuePair<string, string>> Sysctls { get; init; } = [];

    /// <summary>Why its pods cannot start; mostly empty.</summary>
    internal ImmutableArray<TemplateProblem> Obstacles { get; init; } = [];

    /// <inheritdoc cref="TemplateFaults.Warnings"/>
    internal ImmutableArray<TemplateProblem> Warnings { get; init; } = [];

    /// <summary>Group that owns the volumes.</summary>
    [JsonInclude]
    internal long? FsGroup { get; init; }

    /// <summary><c>fsGroupChangePolicy: OnRootMismatch</c>. Not stored with a running pod.</summary>
    internal bool ChangesGroupOnRootMismatch { get; init; }

    /// <summary>From its start on the node; beyond it the pod has failed.</summary>
    public TimeSpan? ActiveDeadline { get; init; }

    /// <summary>Secrets of type <c>kubernetes.io/dockerconfigjson</c> with which images are pulled.</summary>
    [JsonInclude]
    internal ImmutableArray<string> PullSecrets { get; init; } = [];

    /// <summary>Of each container that an engine runs: <see cref="NodeImages.IdOf"/> its image.</summary>
    [JsonInclude]
    internal ImmutableArray<ulong> Images { get; init; } = [];

    /// <summary>
    /// Shares of a device, or whole ones; null for none. Resources <c>gossip.dev/gpu</c> and <c>gossip.dev/gpu-milli</c>.
    /// </summary>
    [JsonInclude]
    internal DeviceRequest? Device { get; init; }

    /// <summary>Processes and threads a pod may have. Annotation <c>gossip.dev/pids-limit</c>.</summary>
    [JsonInclude]
    internal int PidsLimit { get; init; } = DefaultPidsLimit;

    /// <summary>
    /// Services of its namespace without a ready endpoint of which it does not start. Annotation <c>gossip.dev/depends-on</c>.
    /// </summary>
    [JsonInclude]
    internal ImmutableArray<string> DependsOn { get; init; } = [];

    /// <summary>Jobs of its namespace that must succeed before it starts. Annotation <c>gossip.dev/after-jobs</c>.</summary>
    internal ImmutableArray<string> AfterJobs { get; init; } = [];

    /// <summary>Services that need a running pod, ready or not, before it starts. Annotation <c>gossip.dev/after-started</c>.</summary>
    internal ImmutableArray<string> AfterStarted { get; init; } = [];

    /// <summary>Between getting its address and starting its first container. Annotation <c>gossip.dev/start-delay</c>.</summary>
    internal TimeSpan StartDelay { get; init; }

    internal bool HasDependencies => !DependsOn.IsEmpty || !AfterJobs.IsEmpty || !AfterStarted.IsEmpty;

    /// <summary>Its containers start anew when such a service was lost. Annotation <c>gossip.dev/on-dependency-loss: restart</c>.</summary>
    [JsonInclude]
    internal bool RestartsWithDependencies { get; init; }

    /// <summary>It starts together with others or not at all; null for a pod on its own.</summary>
    [JsonInclude]
    internal GangTerms? Gang { get; init; }

    /// <summary>
    /// It never runs twice at any instant: only with leases of a majority of the voters. Annotation <c>gossip.dev/singleton</c>.
    /// </summary>
    public bool IsSingleton { get; init; }

    /// <summary>
    /// Of two copies that meet when a partition heals the later admitted stays. Annotation <c>gossip.dev/on-heal: newest</c>.
    /// </summary>
    [JsonInclude]
    internal bool KeepsNewest { get; init; }

    /// <summary>It ends on a node that sees no majority of those it knew. Annotation <c>gossip.dev/when-alone: stop</c>.</summary>
    [JsonInclude]
    internal bool StopsAlone { get; init; }

    /// <summary>
    /// It may be stopped where it runs well and started elsewhere to even out the load. Annotation <c>gossip.dev/rebalance: "true"</c>.
    /// </summary>
    [JsonInclude]
    internal bool MayMove { get; init; }

    /// <summary>
    /// Its soft spread constraints come before all other preferences, and pods are moved to keep to them. Annotation <c>gossip.dev/spread:
    /// first</c>.
    /// </summary>
    [JsonInclude]
    internal bool SpreadsFirst { get; init; }

    /// <summary>
    /// A run does not start before an earlier run of the same pod, on a live node, has ended. Annotation <c>gossip.dev/handover:
    /// stop-first</c>.
    /// </summary>
    [JsonInclude]
    internal bool StopsFirst { get; init; }

    /// <summary>Not stored with a running pod, so read it from the slot's template.</summary>
    internal PodRelations Relations { get; init; } = PodRelations.None;

    /// <summary>It belongs to an Indexed Job. Not stored with a running pod.</summary>
    internal bool IsIndexed { get; init; }

    /// <summary>What it was before it got LimitRange defaults, and those defaults; null if it got none.</summary>
    internal (PodTemplate Template, string Defaults)? Declared { get; init; }

    internal bool IsBestEffort => InitContainers.Concat(Containers).All(container =>
        container is { Requests: { Cpu.Value: 0, Memory.Value: 0 }, Limits: { Cpu.Value: 0, Memory.Value: 0 } });

    /// <summary>What a pod may use beyond <see cref="MemoryLimit"/>, for the processes that start and watch its containers.</summary>
    internal const long HelperMemory = 16 << 20;

    /// <summary>In bytes, of the containers that run at once. Null if one has no limit.</summary>
    internal long? MemoryLimit => InitContainers.Concat(Containers).Any(container => container.Limits.Memory.Value == 0)
        ? null
        : ResourceReader.AtOnce(InitContainers, Containers, container => container.Limits).Memory.Value;

    /// <summary>As in Kubernetes, such a pod ignores cordons, NoSchedule taints and rules between pods.</summary>
    internal bool NamesNode => NodeName.Length > 0;

    /// <summary>Many for a service, few for a machine of thousands of pods, and a fork bomb ends at it.</summary>
    internal const int DefaultPidsLimit = 1024;

    /// <summary>Init containers and sidecars first, in the order in which they start; ephemeral ones, which wait for none, last.</summary>
    [JsonInclude]
    internal IEnumerable<ContainerSpec> AllContainers => InitContainers.Concat(Containers).Concat(EphemeralContainers);

    /// <summary>
    /// For how long it tolerates a taint, by the first toleration that speaks of it: zero when none does, <see cref="TimeSpan.MaxValue"/>
    /// for ever.
    /// </summary>
    internal TimeSpan ToleratedFor(in Taint taint)
    {
        if (!Tolerations.IsDefaultOrEmpty)
            foreach (var toleration in Tolerations)
                if (toleration.Tolerates(taint))
                    return toleration.For is { } time ? time > TimeSpan.Zero ? time : TimeSpan.Zero : TimeSpan.MaxValue;
        return TimeSpan.Zero;
    }

    /// <summary>For no time at all is not to tolerate it: the node would evict the pod as soon as it has it.</summary>
    public bool Tolerates(in Taint taint) => ToleratedFor(taint) > TimeSpan.Zero;

    /// <summary>The container of a name; null when there is none.</summary>
    internal ContainerSpec? Find(string container)
    {
        foreach (var spec in InitContainers)
            if (string.Equals(spec.Name, container, StringComparison.Ordinal)) return spec;
        foreach (var spec in Containers)
            if (string.Equals(spec.Name, container, StringComparison.Ordinal)) return spec;
        foreach (var spec in EphemeralContainers)
            if (string.Equals(spec.Name, container, StringComparison.Ordinal)) return spec;
        return null;
    }

    /// <summary>With another image in one container.</summary>
    internal PodTemplate WithImage(string container, string image)
    {
        ContainerSpec Changed(ContainerSpec spec) => spec.Name == container ? spec with { Image = image } : spec;
        return this with { InitContainers = [.. InitContainers.Select(Changed)], Containers = [.. Containers.Select(Changed)] };
    }

    /// <summary>With one more ephemeral container; itself when it has one of the name.</summary>
    internal PodTemplate With(ContainerSpec added) =>
        Find(added.Name) is null ? this with { EphemeralContainers = EphemeralContainers.Add(added) } : this;
}
