using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.View;

/// <summary>Builds the view that readers get, when somebody looks and something changed since.</summary>
/// <param name="notesEvents">False where nobody reads them: in large simulations.</param>
sealed class ViewBuilder(SlotTable slots, BudgetBook budgets, IMemberList members, bool notesEvents = true)
    : INodePart, IMemberObserver, IRowObserver, ISlotObserver
{
    /// <summary>A reader that follows the full view asks for it soon after each change. After this long there is none.</summary>
    internal static readonly TimeSpan KeepOutdatedFor = TimeSpan.FromMinutes(2);

    readonly EventLog events = new();
    readonly ObjectViews objects = new(slots);
    readonly NetworkPods network = new(slots, members);
    readonly PodAddresses addresses = new(slots, members);
    readonly Dictionary<NodeId, WallTime> nodeChanges = []; // looked up only
    PodViews pods = new(slots, members);
    EndpointViews endpoints = new(members);
    Instant? outdatedAt; // of the full view
    ClusterView? built, withNetworkPods, withoutPods;
    ulong partialChangedAt; // the version at which a node or an object last changed as partial views show it
    ulong unwantedPodChanges;

    WorkloadEvents WorkloadEvents => field ??= new(slots, events);

    public VoterBook? Voters { get; init; }

    /// <inheritdoc cref="ClusterView.PacksPods"/>
    public bool PacksPods { get; set; }
    public SleeperViews Sleepers { get; } = new(slots.Objects);

    /// <summary>Notes events (Scheduled, Started, NodeNotReady …). Called after the slot table took the change.</summary>
    public void OnRow(in RowChange change, Turn turn)
    {
        ReleaseUnread(turn.Monotonic);
        if (change.Kind == RowKind.Object && Instance.IsOf(change.After ?? change.Before!)) return; // Views show only its pod.
        if (change.Kind == RowKind.Object)
        {
            objects.Note(change);
            if ((built ?? withNetworkPods ?? withoutPods) is not null) NoteObject(change);
        }
        if (Sleepers.Note(change)) partialChangedAt = slots.Version;
        if (change.Kind == RowKind.Admission) addresses.Note(slots.LastAdmission.Before, slots.LastAdmission.After);
        if (notesEvents) EventRules.Note(change, slots, NameOf, events, turn.Wall);
        if (notesEvents) WorkloadEvents.Note(change, turn.Wall);
        if (notesEvents) ClaimEvents.Note(change, slots.Objects, events, turn.Wall);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        ReleaseUnread(turn.Monotonic);
        // A node that restarted at once keeps its state, but its gangs may no longer count on its pods.
        if (change.Before?.Incarnation != change.After?.Incarnation || change.Before?.Since != change.After?.Since)
            NotePods(slots.AdmissionsOf(change.Node).Select(admission => admission.Run.Pod));
        if (RunTags.IsAffectedBy(change)) pods.Note(slots.Watching.Select(slot => slot.Id));
        addresses.Note(change);
        if (!IsOnlyLoad(change)) partialChangedAt = slots.Version;
        if (notesEvents) EventRules.Note(change, events, turn.Wall);
        if (change.After is null) nodeChanges.Remove(change.Node);
        else if (notesEvents && change.Before is { } before
            && (change.ChangesLiveness || before.Capacity.Unready != change.After.Capacity.Unready)) nodeChanges[change.Node] = turn.Wall;
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        pods.Note(pod);
        network.Pods.Note(pod);
        objects.Note(pod);
        if (pod.Key != SlotKey.Whole && slots.Find(pod) is not { IsDesired: true }) unwantedPodChanges++;
        if (notesEvents) WorkloadEvents.Note(pod, turn.Wall);
    }

    public void OnBurstEnded() => events.Shrink();

    public ClusterView Build(Now now, ViewScope scope = ViewScope.Full) => scope switch
    {
        ViewScope.NetworkPods => BuildWithNetworkPods(now),
        ViewScope.NoPods => BuildWithoutPods(now),
        _ => BuildFull(now),
    };

    public ClusterView BuildObjects(Now now) => Assemble(PodIndex.Empty, EndpointIndex.Empty, now);

    ClusterView BuildFull(Now now)
    {
        outdatedAt = null;
        var isTurned = now.Monotonic >= pods.TurnsAt;
        if (built is not null && built.Version == slots.Version && !isTurned) return built;
        var podIndex = pods.Build(now.Monotonic); // a grace may have passed: that moves the version
        if (built is not null && built.Version == slots.Version) return built;
        var endpointIndex = endpoints.Build(objects.Build(), podIndex, slots.Version);
        return built = Assemble(podIndex, endpointIndex, now) with { LazyEvents = events.Snapshot() };
    }

    /// <summary>The full view takes several times the memory of the pods that it shows, so one look must not keep it for ever.</summary>
    void ReleaseUnread(Instant now)
    {
        if (built is null || built.Version == slots.Version) return;
        outdatedAt ??= now;
        if (now < outdatedAt + KeepOutdatedFor) return;
        built = null;
        pods = new PodViews(slots, members);
        endpoints = new EndpointViews(members);
    }

    ClusterView BuildWithNetworkPods(Now now)
    {
        var hasSameObjects = withNetworkPods?.Version >= partialChangedAt;
        var isCurrent = hasSameObjects && withNetworkPods!.PodAddresses == addresses.Build();
        if (isCurrent && !network.Pods.HasChanges && !(now.Monotonic >= network.Pods.TurnsAt)) return withNetworkPods!;
        var (podIndex, endpointIndex) = network.Build(hasSameObjects ? withNetworkPods!.ObjectIndex : objects.Build(), now.Monotonic);
        if (isCurrent && withNetworkPods!.PodIndex == podIndex) return withNetworkPods;
        if (!hasSameObjects) return withNetworkPods = Assemble(podIndex, endpointIndex, now);
        return withNetworkPods = withNetworkPods! with
        {
            Version = slots.Version,
            At = now.Wall,
            PodIndex = podIndex,
            EndpointIndex = endpointIndex,
            PodAddresses = addresses.Build(),
        };
    }

    ClusterView BuildWithoutPods(Now now) =>
        withoutPods?.Version >= partialChangedAt && withoutPods.UnwantedPodChanges == unwantedPodChanges
            ? withoutPods
            : withoutPods = BuildObjects(now);

    ClusterView Assemble(PodIndex podIndex, EndpointIndex endpointIndex, Now now) =>
        new(slots.Version, now.Wall, members.Self, Nodes(), [], [], [], [])
        {
            ObjectIndex = objects.Build(),
            PodIndex = podIndex,
            EndpointIndex = endpointIndex,
            PodAddresses = addresses.Build(),
            UnwantedPodChanges = unwantedPodChanges,
            Budgets = [.. budgets.All.Select(budget => new BudgetView(budget.Uid, budget.Status, budget.Says.Problem))],
            Voters = Voters?.List,
            PacksPods = PacksPods,
            Sleepers = Sleepers.Index,
        };

    /// <summary>
    /// The row of a strong object comes a moment before what it shows. Two nodes may each have made one, of one register: one is shown.
    /// </summary>
    internal static bool IsShown(CatalogObject held) =>
        held.Strong is null ? held.Birth is { IsCopy: false, Name.Kind: not InstanceId.Kind }
            : held is { NameConflict: false, IsDeleting: false };

    /// <summary>What a register has.</summary>
    /// <param name="version">To a reader who compares it with others of one source.</param>
    public static ObjectView View(ObjectName name, StrongObject strong, uint count, ulong version) =>
        new(strong.Uid, name, strong.ApiVersion, strong.CreatedAt, Math.Max(1, strong.Generation), version, null, false, strong.Fields)
        {
            Count = count,
        };

    /// <summary>What pods show of an object, although its change touches none of their slots.</summary>
    void NoteObject(in RowChange change)
    {
        var held = slots.Objects.Find(change.Uid);
        if ((held?.Name ?? Catalog.TryReadBirth(change.After ?? change.Before!)?.Name) is not { } name) return;
        var role = ObjectKinds.RoleOf(name);
        if (role != KindRole.Workload) partialChangedAt = slots.Version;
        foreach (var views in (ReadOnlySpan<PodViews>)[pods, network.Pods])
        {
            if (role is KindRole.Priority or KindRole.Voters) views.NoteAll();
            else if (role == KindRole.Claim) views.NoteClaims();
        }
        if (role == KindRole.Workload && (change.Before is null || change.After is null))
            foreach (var namesake in slots.Objects.Every(name)) pods.NoteUnplaced(namesake.Uid); // see RunTags.HasNamesake
        if (role == KindRole.Workload && held is not null
            && change.Before?[Fields.Replicas]?.Stamp != change.After?[Fields.Replicas]?.Stamp)
            pods.NoteUnplaced(held.Uid); // a Pending pod is as old as the number of replicas
    }

    void NotePods(IEnumerable<PodId> changed)
    {
        pods.Note(changed);
        network.Pods.Note(changed);
    }

    static bool IsOnlyLoad(in MemberChange change) => change is { Before: { } before, After: { } after }
        && after == before with
        {
            Capacity = before.Capacity with
            {
                Version = after.Capacity.Version,
                Free = after.Capacity.Free,
                Load = after.Capacity.Load,
                Lag = after.Capacity.Lag,
            },
        };

    /// <summary>An object as readers see it: without the cells that are Gossip's own.</summary>
    /// <param name="slots">Null to leave out a Job's counts.</param>
    public static ObjectView View(CatalogObject held, SlotTable? slots = null)
    {
        if (held.Strong is { } strong) return View(held.Name, strong, held.Count, held.Version) with { NameConflict = held.NameConflict };
        var fields = ImmutableArray.CreateBuilder<ObjectField>(held.Row.Count);
        foreach (var cell in held.Row)
            if (!ObjectRules.IsReserved(cell.Field) && held.ValueOf(cell) is { IsEmpty: false } json)
                fields.Add(new ObjectField(cell.Field, json));
        if (ClaimBinding.Of(held) is { } binding)
        {
            fields.RemoveAll(field => field.Path == Fields.Annotations);
            fields.Add(new ObjectField(Fields.Annotations, binding.ShownIn(held.Json(Fields.Annotations))));
            fields.Sort((one, other) => string.CompareOrdinal(one.Path, other.Path));
        }
        return new ObjectView(
            held.Uid, held.Name, held.Birth.ApiVersion, held.CreatedAt, Generations.Of(held), held.Version, held.Deletion,
            held.NameConflict, fields.DrainToImmutable())
        {
            SharedVersion = SharedVersion.Of(held.Row),
            IsSinceV6 = held.Birth.IsSinceV6,
            Revisions = held.Revisions.IsEmpty
                ? []
                : [.. held.Revisions.Select(one =>
                    new RevisionView(one.Number, one.Template.Hash, one.Json, one.Cause) { CreatedAt = one.CreatedAt })],
            Job = ObjectKinds.WorkloadOf(held.Name) is { RunsToEnd: true } ? JobViews.Of(held, slots) : null,
            Adopted = held.Adopted,
            Adopter = Adopter.Of(slots?.Ownership.AdopterOf(held)),
            TemplateHash = held.Spec?.Template?.Hash,
            Volume = ClaimBook.VolumeOf(held),
            WhyLost = ClaimFiles.WhyLost(held),
            LocalVolume = LocalVolume.Of(held),
            Usage = VolumeUsage.Of(held.Row),
            FloatingAddress = ObjectKinds.RoleOf(held.Name) == KindRole.Service
                ? Ipv4.TryParse(System.Text.Encoding.UTF8.GetString(held.Json(FloatingPoolKind.AssignedField).Span)) : null,
            IdleTimeout = held.IdleTimeout,
            IsAsleep = held is { IsAsleep: true, ServesOnDemand: true },
            StaysAwakeBecause = held.MaySleep ? held.Sleep.Obstacle : "",
            SleepingSpec = held.IsAsleep ? held.Spec : null,
            LastTick = held.LastTick,
            LastSuccess = held.LastSuccess,
            Rollout = held.Rollout is { } now ? new RolloutView(now.Target, now.IsWhole, now.Failed, now.Failure) : null,
        };
    }

    string NameOf(NodeId node) => members.NameOf(node);

    ImmutableArray<NodeView> Nodes()
    {
        var nodes = new List<NodeView>();
        foreach (var member in (Member[])[.. members.All, .. members.Former?.Listed ?? []])
        {
            if (members.IsDeleted(member.Id)) continue;
            var settings = members.Find(member.Id) is not null ? slots.SettingsOf(member.Id) : slots.Nodes.Read(member);
            var operators = slots.Objects.Find(new ObjectName(NodeKind.Kind, "", member.Name));
            nodes.Add(new NodeView(
                member, settings.Labels, settings.Taints, settings.Unschedulable, operators is null ? null : View(operators),
                slots.Nodes.Versions.GetValueOrDefault(member.Id))
            {
                Extended = settings.Extended,
                ChangedAt = nodeChanges.TryGetValue(member.Id, out var at) ? at : null,
            });
        }
        return [.. nodes.OrderBy(node => node.Member.Name, StringComparer.Ordinal)];
    }
}
