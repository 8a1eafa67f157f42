using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.View;

/// <summary>Builds the view that readers get, when somebody looks and something changed since.</summary>
/// <param name="notesEvents">False where nobody reads them: in large simulations.</param>
sealed class ViewBuilder(SlotTable slots, BudgetBook budgets, IMemberList members, bool notesEvents = true)
    : INodePart, IMemberObserver, IRowObserver
{
    readonly EventLog events = new();
    readonly Dictionary<PodId, PodView> shown = []; // in the view before; looked up only
    readonly ObjectViews objects = new(slots.Objects);
    readonly KeptOrder<PodView, PodId> podOrder = new(view => view.Id, Compare);
    ClusterView? built;
    Instant? turnsAt;
    ulong plain; // changes since then that say nothing of pods

    public VoterBook? Voters { get; init; }

    /// <summary>Notes events (Scheduled, Started, NodeNotReady …). Called after the slot table took the change.</summary>
    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind == RowKind.Object)
        {
            objects.Note(change);
            if (IsPlain(change.Uid)) plain++;
        }
        if (notesEvents) EventRules.Note(change, slots, NameOf, events, turn.Wall);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (notesEvents) EventRules.Note(change, events, turn.Wall);
    }

    public ClusterView Build(Now now)
    {
        var isTurned = now.Monotonic >= turnsAt;
        if (built is not null && built.Version == slots.Version && !isTurned) return built;
        var (pods, endpoints) = (built?.Pods ?? [], built?.Endpoints ?? []);
        // Each change counts one. When all were plain, and nothing else turned, pods are as they were, however many there are.
        var arePlain = built is not null && !isTurned && slots.Version == built.Version + plain;
        if (!arePlain)
        {
            slots.Nodes.ForgetTurn();
            pods = Pods(now.Monotonic); // a grace may have passed: that moves the version
            turnsAt = slots.Nodes.TurnsAt;
            if (built is not null && built.Version == slots.Version) return built;
            shown.Clear();
            foreach (var pod in pods) shown.Add(pod.Id, pod);
            endpoints = Endpoints(pods);
        }
        plain = 0;
        return built = new ClusterView(
            slots.Version, now.Wall, members.Self, Nodes(), objects.Build(arePlain), pods, endpoints, events.ToArray())
        {
            Budgets = [.. budgets.All.Select(budget => new BudgetView(budget.Uid, budget.Status, budget.Says.Problem))],
            Voters = Voters?.List,
        };
    }

    /// <summary>
    /// The row of a strong object comes a moment before what it shows. Two nodes may each have made one, of one register: one is shown.
    /// </summary>
    internal static bool IsShown(CatalogObject held) =>
        held.Strong is null ? !held.Birth.IsCopy : held is { NameConflict: false, IsDeleting: false };

    /// <summary>What a register has.</summary>
    /// <param name="version">To a reader who compares it with others of one source.</param>
    public static ObjectView View(ObjectName name, StrongObject strong, uint count, ulong version) =>
        new(strong.Uid, name, strong.ApiVersion, strong.CreatedAt, 1, version, null, false, strong.Fields) { Count = count };

    /// <summary>No pod is other for what it says, such as a ConfigMap: what pods make of it their nodes tell.</summary>
    bool IsPlain(Uid uid) => slots.Objects.Find(uid) is { } held
        && ObjectKinds.RoleOf(held.Name) is KindRole.Kept or KindRole.Configuration;

    /// <summary>An object as readers see it: without the cells that are Gossip's own.</summary>
    public static ObjectView View(CatalogObject held)
    {
        if (held.Strong is { } strong) return View(held.Name, strong, held.Count, held.Version) with { NameConflict = held.NameConflict };
        var fields = ImmutableArray.CreateBuilder<ObjectField>(held.Row.Count);
        var generation = 0UL;
        foreach (var cell in held.Row)
        {
            if (cell.Field.StartsWith("spec.", StringComparison.Ordinal)) generation += cell.Generation;
            if (!cell.IsNull && !ObjectRules.IsReserved(cell.Field)) fields.Add(new ObjectField(cell.Field, cell.Value));
        }
        if (ClaimBinding.Of(held) is { } binding)
        {
            fields.RemoveAll(field => field.Path == Fields.Annotations);
            fields.Add(new ObjectField(Fields.Annotations, binding.ShownIn(held.Json(Fields.Annotations))));
            fields.Sort((one, other) => string.CompareOrdinal(one.Path, other.Path));
        }
        return new ObjectView(
            held.Uid, held.Name, held.Birth.ApiVersion, held.CreatedAt, generation, held.Version, held.Deletion, held.NameConflict,
            fields.DrainToImmutable())
        {
            Revisions = held.Revisions.IsEmpty
                ? []
                : [.. held.Revisions.Select(one => new RevisionView(one.Number, one.Template.Hash, one.Json, one.Cause))],
            Job = ObjectKinds.WorkloadOf(held.Name) is { RunsToEnd: true }
                ? new JobView(JobPods.FailuresOf(held), held.End?.At, held.End?.Failure ?? "", held.End?.Message ?? "")
                {
                    FailedIndexes = JobPods.LostOf(held).ToString(),
                }
                : null,
            Volume = ClaimBook.VolumeOf(held),
            LastTick = held.LastTick > 0 ? new WallTime(held.LastTick * 60_000L) : null,
            Rollout = held.Rollout is { } now ? new RolloutView(now.Target, now.IsWhole, now.Failed, now.Failure) : null,
        };
    }

    string NameOf(NodeId node) => members.Find(node)?.Name ?? node.ToString();

    ImmutableArray<NodeView> Nodes()
    {
        var nodes = new List<NodeView>();
        foreach (var member in members.All)
        {
            var settings = slots.SettingsOf(member.Id);
            var operators = slots.Objects.Find(new ObjectName(NodeKind.Kind, "", member.Name));
            nodes.Add(new NodeView(
                member, settings.Labels, settings.Taints, settings.Unschedulable, operators is null ? null : View(operators),
                slots.Nodes.Versions.GetValueOrDefault(member.Id)));
        }
        return [.. nodes.OrderBy(node => node.Member.Name, StringComparer.Ordinal)];
    }

    ImmutableArray<PodView> Pods(Instant now)
    {
        var pods = new List<PodView>(slots.Slots.Count);
        foreach (var slot in slots.Slots)
        {
            // Of two pods of one name the wanted one is shown; what only dead nodes ran is not shown at all.
            if (!slot.IsDesired && (slots.Find(slot.Workload.Namespace, slot.Name) != slot || !slot.Admissions.Any(HasItsPods))) continue;
            var view = View(slot, now);
            if (shown.TryGetValue(slot.Id, out var before) && before.Version == view.Version && !IsSame(before, view))
            {
                slots.Turned(slot);
                view = view with { Version = slot.Version };
            }
            pods.Add(view);
        }
        return podOrder.Sort(pods);
    }

    static int Compare(PodView one, PodView other)
    {
        var order = string.CompareOrdinal(one.Namespace, other.Namespace);
        if (order == 0) order = string.CompareOrdinal(one.Name, other.Name);
        return order != 0 ? order : one.Id.CompareTo(other.Id);
    }

    /// <summary>
    /// Of one version of a slot: whether its owner, its gang and what it waits for are what they were. Only these can turn without it.
    /// </summary>
    static bool IsSame(PodView before, PodView now) =>
        before.Standing?.Uid == now.Standing?.Uid && before.Priority == now.Priority && before.Deleting == now.Deleting
        && before.IsPinned == now.IsPinned
        && string.Equals(before.NodeName, now.NodeName, StringComparison.Ordinal)
        && string.Equals(before.Gang, now.Gang, StringComparison.Ordinal)
        && string.Equals(before.PendingBecause, now.PendingBecause, StringComparison.Ordinal);

    bool HasItsPods(Admission admission) => members.Find(admission.Node) is { HasPods: true };

    PodView View(Slot slot, Instant now)
    {
        var standing = slots.Standing(slot, now) ?? (slot.IsDesired ? null : slot.Admissions.FirstOrDefault(HasItsPods));
        var epoch = standing?.Run.Epoch ?? slot.NextEpoch;
        var workload = slots.Objects.Find(slot.Id.Workload);
        var created = standing?.AdmittedAt ?? workload?.Row[Fields.Replicas]?.Stamp ?? workload?.CreatedAt ?? Stamp.Zero;
        var gang = slot.Gang is null ? default(GangState?) : GangState.Of(slot.Gang, slots, members, now);
        var phase = standing?.Status.Phase ?? (slot.Succeeded ? PodPhase.Succeeded : PodPhase.Pending);
        return new PodView(
            slot.Id, slot.Name, slot.Workload.Namespace, new PodRun(slot.Id, epoch).Uid, slot.Workload, slot.Id.Workload,
            slot.TemplateOf(epoch), new WallTime(created.UnixMilliseconds), slot.Version, !slot.IsDesired, standing,
            standing is null ? "" : NameOf(standing.Node), phase,
            standing is null && !slot.Succeeded ? Pending(slot, gang) : "", slot.Summary, slot.Admissions)
        {
            Gang = gang?.ToString() ?? "",
            Priority = standing?.Priority ?? slots.PriorityOf(slot),
            IsPinned = slot.IsPinned,
            Added = slot.Facts?.AddedTo(epoch) ?? [],
        };
    }

    string Pending(Slot slot, GangState? gang) =>
        slots.LacksClass(slot) ? PendingReason.LacksClass(slot.Template)
        : slot.LacksVoters ? PendingReason.LacksVoters
        : !slot.IsGated && gang is { } state && PendingReason.Of(slot.Gang!, state) is { } together
        ? together
        : PendingReason.Of(slot, NameOf);

    ImmutableArray<EndpointsView> Endpoints(ImmutableArray<PodView> pods)
    {
        var views = ImmutableArray.CreateBuilder<EndpointsView>();
        foreach (var service in slots.Objects.All)
        {
            if (ObjectKinds.RoleOf(service.Name) != KindRole.Service || service.NameConflict) continue;
            if (service.Json(Fields.Selector) is not { IsEmpty: false } json
                || Selector.TryRead(json, out _) is not { IsEmpty: false } selector)
                continue;
            var ready = ImmutableArray.CreateBuilder<EndpointView>();
            var notReady = ImmutableArray.CreateBuilder<EndpointView>();
            foreach (var pod in pods)
            {
                if (pod.Deleting || pod.Ip.Length == 0 || pod.Phase is not (PodPhase.Running or PodPhase.Pending)) continue;
                if (!string.Equals(pod.Namespace, service.Name.Namespace, StringComparison.Ordinal)
                    || !selector.Matches(pod.Template.Labels))
                    continue;
                if (HasItsPods(pod.Standing!))
                    (pod.Ready ? ready : notReady).Add(new EndpointView(pod.Ip, pod.Name, pod.NodeName, pod.Uid));
            }
            views.Add(Versioned(service, ready.DrainToImmutable(), notReady.DrainToImmutable()));
        }
        return [
            .. views.OrderBy(view => view.Service.Namespace, StringComparer.Ordinal)
                .ThenBy(view => view.Service.Name, StringComparer.Ordinal)];
    }

    /// <summary>Endpoints that are the same as in the view before keep its version.</summary>
    EndpointsView Versioned(CatalogObject service, ImmutableArray<EndpointView> ready, ImmutableArray<EndpointView> notReady)
    {
        foreach (var before in built?.Endpoints ?? [])
            if (before.Service == service.Name && before.Version >= service.Version && before.Ready.SequenceEqual(ready)
                && before.NotReady.SequenceEqual(notReady))
                return before;
        return new EndpointsView(service.Name, slots.Version, ready, notReady);
    }
}
