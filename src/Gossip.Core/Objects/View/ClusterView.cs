using System.Collections.Immutable;
using System.ComponentModel;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Templates;

namespace Gossip.Core.View;

/// <summary>
/// What one node knows at one moment: immutable, complete, cheap to hand around. Lists are in ordinal order of
/// namespace and name. Built when somebody looks and nothing newer was built.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterView
{
    internal ClusterView(
        ulong Version, WallTime At, NodeId Self, ImmutableArray<NodeView> Nodes, ImmutableArray<ObjectView> Objects,
        ImmutableArray<PodView> Pods, ImmutableArray<EndpointsView> Endpoints, ImmutableArray<EventView> Events)
    {
        this.Version = Version;
        this.At = At;
        this.Self = Self;
        this.Nodes = Nodes;
        ObjectIndex = ObjectIndex.Of(Objects);
        PodIndex = PodIndex.Of(Pods);
        EndpointIndex = EndpointIndex.Of(Endpoints);
        LazyEvents = new(Events);
    }

    /// <summary>Grows whenever anything in it changed; the API's resource version.</summary>
    internal ulong Version { get; init; }

    internal WallTime At { get; init; }

    internal NodeId Self { get; init; }

    /// <summary>Every node that this one knows.</summary>
    public ImmutableArray<NodeView> Nodes { get; init; }

    /// <summary>Every object. The array is made when it is first read.</summary>
    internal ImmutableArray<ObjectView> Objects { get => ObjectIndex.ToArray(); init => ObjectIndex = ObjectIndex.Of(value); }

    /// <summary>Every pod. The array is made when it is first read.</summary>
    internal ImmutableArray<PodView> Pods { get => PodIndex.ToArray(); init => PodIndex = PodIndex.Of(value); }

    /// <summary>The endpoints of every Service with a selector. The array is made when it is first read.</summary>
    internal ImmutableArray<EndpointsView> Endpoints { get => EndpointIndex.ToArray(); init => EndpointIndex = EndpointIndex.Of(value); }

    /// <summary>What happened lately, oldest first. The array is made when it is first read.</summary>
    internal ImmutableArray<EventView> Events { get => LazyEvents.Value; init => LazyEvents = new(value); }

    internal Lazy<ImmutableArray<EventView>> LazyEvents { get; init; }

    // Code that runs for every change or request reads these, which one view shares with the next, and not the arrays.
    internal ObjectIndex ObjectIndex { get; init; }
    internal PodIndex PodIndex { get; init; }
    internal EndpointIndex EndpointIndex { get; init; }

    internal SleeperIndex Sleepers { get; init; } = SleeperIndex.Empty;

    /// <inheritdoc cref="View.PodAddresses.Build"/>
    internal ImmutableArray<Ipv4> PodAddresses { get; init; } = [];

    /// <summary>The pods that a workload controls: without those that it has released, and with those that it has adopted.</summary>
    internal IEnumerable<PodView> PodsOf(Uid workload) => PodIndex.OfOwner(workload).Where(pod => !pod.IsReleased).Concat(
        (ObjectIndex.Find(workload)?.Adopted?.Sources ?? []).SelectMany(PodIndex.OfOwner).Where(pod => pod.Adopter?.Uid == workload));

    /// <summary>How each disruption budget stands.</summary>
    internal ImmutableArray<BudgetView> Budgets { get; init; } = [];

    /// <summary>Grows when an unwanted pod changes or goes. For those who follow <see cref="ViewScope.NoPods"/>.</summary>
    internal ulong UnwantedPodChanges { get; init; }

    /// <summary>Null while the cluster has none.</summary>
    internal VoterList? Voters { get; init; }

    /// <summary>This node's score weights turn the default spread off.</summary>
    internal bool PacksPods { get; init; }
}

/// <summary>A PodDisruptionBudget as this node's tables fulfil it.</summary>
/// <param name="Problem">Why it cannot be read, and so forbids everything; empty when it can.</param>
readonly record struct BudgetView(Uid Uid, BudgetStatus Status, string Problem);

/// <summary>A node: what it says of itself, what the operator says of it, and what this node believes of it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeView
{
    internal NodeView(Member Member, Labels Labels, ImmutableArray<Taint> Taints, bool Unschedulable, ObjectView? Settings, ulong Version)
    {
        this.Member = Member;
        this.Labels = Labels;
        this.Taints = Taints;
        this.Unschedulable = Unschedulable;
        this.Settings = Settings;
        this.Version = Version;
    }

    /// <summary>What this node believes of it.</summary>
    public Member Member { get; init; }

    /// <summary>Its own, overlaid with the operator's.</summary>
    internal Labels Labels { get; init; }

    internal ImmutableArray<Taint> Taints { get; init; }

    internal bool Unschedulable { get; init; }

    /// <summary>The operator's Node object, when there is one.</summary>
    internal ObjectView? Settings { get; init; }

    internal ulong Version { get; init; }

    /// <inheritdoc cref="NodeSettings.Extended"/>
    internal ImmutableArray<ExtendedResource>? Extended { get; init; }

    internal Resources Allocatable => Extended is { } all ? Member.Card.Allocatable with { Extended = all } : Member.Card.Allocatable;

    /// <summary>When this node last saw it go down, come back or change its readiness; null if it never did.</summary>
    internal WallTime? ChangedAt { get; init; }
}

/// <summary>A desired object with its cells as the user sent them.</summary>
/// <param name="Generation">Rises with each change of its desired state.</param>
/// <param name="Fields">In ordinal order of path; null cells left out.</param>
/// <param name="Deletion">Null while nobody deletes it.</param>
/// <param name="NameConflict">An object of the same name, made in another partition, counts instead.</param>
sealed record ObjectView(
    Uid Uid, ObjectName Name, string ApiVersion, Stamp CreatedAt, ulong Generation, ulong Version,
    Deletion? Deletion, bool NameConflict, ImmutableArray<ObjectField> Fields)
{
    /// <summary>It is on its way out.</summary>
    public bool Deleting => Deletion is not null;

    /// <summary>Of an object that the voters decide on: the version of its register, the same on every node. 0 for others.</summary>
    internal uint Count { get; init; }

    /// <inheritdoc cref="Tables.ObjectBirth.IsSinceV6"/>
    internal bool IsSinceV6 { get; init; }

    /// <summary>Its <c>metadata.uid</c>.</summary>
    internal string ShownUid => Uid.Shown(IsSinceV6);

    /// <summary>The same on every node, unlike <see cref="Version"/>: <see cref="View.SharedVersion"/>. 0 for a strong object.</summary>
    internal ulong SharedVersion { get; init; }

    /// <summary>Of a workload: the templates that it keeps, in order of number. None while its template never changed.</summary>
    public ImmutableArray<RevisionView> Revisions { get; init; } = [];

    /// <summary>Of a workload: how far its pods are on their way to another template; null when nobody leads them anywhere.</summary>
    public RolloutView? Rollout { get; init; }

    /// <summary>Of a workload: what it adopted when it was created; null for nothing.</summary>
    internal AdoptedSet? Adopted { get; init; }

    /// <summary>Of a ReplicaSet or a bare pod: the workload that has adopted it; null for none.</summary>
    internal Adopter? Adopter { get; init; }

    /// <summary>Of a workload: the hash in the ids of its present template's pods.</summary>
    internal ulong? TemplateHash { get; init; }

    /// <summary>Of a workload; null if it never sleeps.</summary>
    internal TimeSpan? IdleTimeout { get; init; }

    /// <summary>It has no pods until a connection comes. False from the moment that it has a version which was not checked yet.</summary>
    internal bool IsAsleep { get; init; }

    /// <summary>For <see cref="SleepingPods"/>; null while it is awake.</summary>
    internal WorkloadSpec? SleepingSpec { get; init; }

    /// <inheritdoc cref="SleepState.Obstacle"/>
    internal string StaysAwakeBecause { get; init; } = "";

    /// <summary>Of a Job: how it does; null for other kinds.</summary>
    public JobView? Job { get; init; }

    /// <summary>Of a PersistentVolumeClaim: the PersistentVolume that it got; empty for none, and for a folder of its node.</summary>
    public string Volume { get; init; } = "";

    /// <summary>Of a PersistentVolumeClaim whose files are gone from its node: the cause and the remedies. Null for others.</summary>
    internal string? WhyLost { get; init; }

    internal Tables.Claims.LocalVolume? LocalVolume { get; init; }

    internal Tables.Claims.VolumeUsage? Usage { get; init; }

    /// <summary>Of a Service: the floating address that was recorded for it; null for none.</summary>
    internal Ipv4? FloatingAddress { get; init; }

    /// <summary>Of a CronJob: for when its last Job was made; null while there was none.</summary>
    public WallTime? LastTick { get; init; }

    /// <summary>Of a CronJob: when a Job of it last succeeded; null while none has.</summary>
    internal WallTime? LastSuccess { get; init; }

    /// <summary>The JSON bytes of a field of the object, by its path; null when it has none.</summary>
    public ReadOnlyMemory<byte>? this[string path]
    {
        get
        {
            foreach (var field in Fields)
                if (string.Equals(field.Path, path, StringComparison.Ordinal)) return field.Json;
            return null;
        }
    }
}

/// <summary>A workload that controls what it did not create.</summary>
sealed record Adopter(ObjectName Name, Uid Uid, string ShownUid)
{
    public static Adopter? Of(CatalogObject? workload) => workload is null ? null : new(workload.Name, workload.Uid, workload.ShownUid);
}

/// <summary>How a Job does, beside what its pods show.</summary>
/// <param name="Failures">Runs that failed and were followed by others.</param>
/// <param name="EndedAt">Null while it goes on.</param>
/// <param name="Failure">Why it failed, in one word; empty when it did not.</param>
sealed record JobView(int Failures, WallTime? EndedAt, string Failure, string Message)
{
    /// <summary>The indexes that failed for good, as <c>1,3-5</c>.</summary>
    public string FailedIndexes { get; init; } = "";

    /// <summary>The completions that succeeded, in the same form.</summary>
    internal string CompletedIndexes { get; init; } = "";

    /// <summary>Runs that failed and were followed by no other.</summary>
    internal int FinalFailures { get; init; }

    /// <summary>When it was created or last resumed; null while it is suspended.</summary>
    internal WallTime? StartedAt { get; init; }

    /// <summary>When it was last suspended or resumed; null if it is as it was created.</summary>
    internal WallTime? SuspendChangedAt { get; init; }
}

/// <summary>A template that a workload has or had.</summary>
/// <param name="Number">From 1; the present template has the greatest.</param>
/// <param name="Template">Its hash, as in the ids of its pods.</param>
/// <param name="Json">As it was sent, UTF-8.</param>
/// <param name="Cause">What the user said of the change (annotation <c>kubernetes.io/change-cause</c>).</param>
sealed record RevisionView(uint Number, ulong Template, ReadOnlyMemory<byte> Json, string Cause)
{
    /// <summary>Zero if it counts as being as old as its workload.</summary>
    internal Stamp CreatedAt { get; init; }
}

/// <summary>How far a workload's pods are on their way to a template.</summary>
/// <param name="Target">The hash of that template.</param>
/// <param name="IsWhole">All pods have it, and all were available at a time.</param>
/// <param name="Failed">The hash of the template whose rollout did not get on in time; 0 when none did.</param>
/// <param name="Failure">Why it did not.</param>
sealed record RolloutView(ulong Target, bool IsWhole, ulong Failed, string Failure);

/// <summary>A pod, wanted or still running: the slot, its owner among the admissions, and how that one does.</summary>
/// <param name="Uid">Differs from epoch to epoch, as a recreated pod's does in Kubernetes.</param>
/// <param name="Owner">The object it derives from; a bare Pod's own name.</param>
/// <param name="Standing">The admission that counts, or null while it is pending.</param>
/// <param name="PendingBecause">Why nobody runs it; empty when somebody does.</param>
sealed record PodView(
    PodId Id, string Name, string Namespace, string Uid, ObjectName Owner, Uid OwnerUid, PodTemplate Template,
    WallTime CreatedAt, ulong Version, bool Deleting, Admission? Standing, string NodeName,
    PodPhase Phase, string PendingBecause, RoundSummary? Summary, AdmissionList Admissions)
{
    /// <summary>The name without the suffix of its run. It stays when the pod is replaced.</summary>
    internal string SlotName { get => field ?? Name; init; }

    /// <inheritdoc cref="Slot.IsSinceV6"/>
    internal bool IsOwnerSinceV6 { get; init; }

    /// <summary>It has begun its only run, so it fails if it is stopped.</summary>
    internal bool MustNotRepeat { get; init; }

    /// <summary>Of a pod without a node that will not start, because it has ended earlier. See <see cref="RecordedEnd"/>.</summary>
    internal ImmutableArray<int> EarlierExitCodes { get; init; } = [];

    /// <inheritdoc cref="Slot.ShownOwnerUid"/>
    internal string ShownOwnerUid => OwnerUid.Shown(IsOwnerSinceV6);

    /// <summary>The slot's other runs that have not ended. Clients see each as a pod of its own.</summary>
    internal ImmutableArray<OtherRun> Others { get; init; } = [];

    /// <summary>The pods that <see cref="Others"/> are listed as.</summary>
    internal IEnumerable<PodView> OtherPods => Others.IsEmpty ? [] : Others.Select(run => this with
    {
        Name = run.Name,
        SlotName = SlotName,
        Uid = run.Uid,
        CreatedAt = new WallTime(run.Placement.AdmittedAt.UnixMilliseconds),
        Standing = run.Placement,
        NodeName = run.NodeName,
        Phase = run.Placement.Phase,
        PendingBecause = "",
        Deleting = run.IsTerminating,
        Written = null,
        Added = [],
        Others = [],
    });

    /// <summary>How the gang that it is part of does; empty for a pod on its own.</summary>
    public string Gang { get; init; } = "";

    /// <summary>The last round of its auction is over, and nobody took it.</summary>
    public bool HasFailedScheduling =>
        Standing is null && Summary is { } round && round.Winner == NodeId.None
            && Admissions.All(admission => admission.Run.Epoch < round.Run.Epoch);

    /// <summary>With which it was admitted; of a pending one, by its class as it is now.</summary>
    public int Priority { get; init; }

    /// <summary>The template's ephemeral containers as they were sent; see <see cref="EphemeralReader"/>.</summary>
    internal ImmutableArray<ReadOnlyMemory<byte>> Added { get; init; } = [];

    /// <inheritdoc cref="Slot.Ownership"/>
    internal PodOwnership? Ownership { get; init; }

    /// <summary>The workload that has adopted it or its ReplicaSet; null for none.</summary>
    internal Adopter? Adopter { get; init; }

    /// <summary>It no longer belongs to <see cref="Owner"/>, which may be gone.</summary>
    internal bool IsReleased => Ownership is { IsReleased: true };

    /// <summary>What clients wrote to its status; null for nothing.</summary>
    internal WrittenStatus? Written { get; init; }

    /// <summary>The instance that it shows.</summary>
    internal PodRun Run => new(Id, Standing?.Run.Epoch ?? NextEpoch);

    /// <summary>Of the instance to come, while none is placed.</summary>
    internal Epoch NextEpoch { get; init; }

    /// <inheritdoc cref="Slot.InitialLabels"/>
    internal Labels InitialLabels { get => field ?? Template.Labels; init; }

    /// <inheritdoc cref="Slot.Edits"/>
    internal ImmutableSortedDictionary<Epoch, PodMetadata>? Edits { get; init; }

    /// <summary>Services and network policies select by them.</summary>
    internal Labels Labels => LabelsOf(Run.Epoch);

    internal Labels LabelsOf(Epoch run) => Edits?.GetValueOrDefault(run)?.Labels ?? InitialLabels;

    /// <summary>The files of its claims are on one node, so it cannot run anywhere else.</summary>
    internal bool IsPinned { get; init; }

    /// <summary>What a host app's replica that runs once threw; else null. It outlasts the placement.</summary>
    internal string? Error { get; init; }

    /// <summary>Why a runtime last gave up one of its runs. Null unless the run before this one failed.</summary>
    internal string? RuntimeFailure { get; init; }

    /// <summary>It brought the pod here if its <see cref="LastMove.To"/> is this run, and its node is another.</summary>
    internal LastMove? LastMove { get; init; }

    /// <summary>Null unless it runs an instance of a host app.</summary>
    internal string? InstanceKey { get; init; }

    /// <summary>A quota or LimitRange does not allow it, so in Kubernetes it would not exist.</summary>
    internal bool IsForbidden => PendingBecause.StartsWith(PendingReason.Forbidden, StringComparison.Ordinal);

    /// <summary>It ended for good.</summary>
    public bool HasEnded => Phase is PodPhase.Succeeded or PodPhase.Failed;

    /// <summary>Whether its admission says that it is ready.</summary>
    public bool Ready => Standing is { IsReady: true };

    /// <summary>The pod's address; empty when it has none yet.</summary>
    public string Ip => Standing?.Ip ?? "";
}

/// <summary>The addresses behind a Service: every ready pod that it selects, on a live node.</summary>
sealed record EndpointsView(
    ObjectName Service, ulong Version, ImmutableArray<EndpointView> Ready, ImmutableArray<EndpointView> NotReady)
{
    /// <summary>Runs that are ending, and are in neither of the other lists.</summary>
    internal ImmutableArray<EndpointView> Terminating { get; init; } = [];

    internal bool HasSameAddresses(EndpointsView other) =>
        Ready.SequenceEqual(other.Ready) && NotReady.SequenceEqual(other.NotReady) && Terminating.SequenceEqual(other.Terminating);
}

/// <summary>A pod behind a service: what an endpoint tells of it.</summary>
readonly record struct EndpointView(string Ip, string PodName, string NodeName, string PodUid)
{
    /// <summary>Its own name below the Service's; empty for none.</summary>
    internal string Hostname { get => field ?? ""; init; }

    /// <summary>Its containers pass their readiness probes. A terminating pod is never ready, but may be serving.</summary>
    internal bool IsServing { get; init; }
}
