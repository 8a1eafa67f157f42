using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats.Score;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>
/// Everything that an apply, a deletion, a rollback or a restore does. It is decided before the first write, and
/// <see cref="Applier"/> performs it.
/// </summary>
sealed class ChangePlan
{
    /// <summary>They exist without an object.</summary>
    static readonly string[] InitialNamespaces = [ObjectMeta.DefaultNamespace, "kube-node-lease", "kube-public", "kube-system"];

    readonly Dictionary<ObjectName, Inventory> before = [];
    bool trustsInventories;

    public bool IsRollback { get; private init; }

    /// <summary>In the order in which they are written.</summary>
    public List<PlannedChange> Writes { get; } = [];

    /// <summary>Deleted or kept, after the writes.</summary>
    public List<PlannedChange> Removals { get; } = [];

    /// <summary>Each application's inventory as it is stored now, and as it will be. Null for none.</summary>
    public List<(Inventory? Before, Inventory? After)> Inventories { get; } = [];

    /// <summary>The versions that this plan replaces, for a later rollback.</summary>
    public List<PreviousVersion> ReplacedVersions { get; } = [];

    /// <summary>What happens to each object.</summary>
    public IEnumerable<ObjectChange> Changes =>
        Writes.Concat(Removals).Select(change => new ObjectChange(change.Name, change.Action)).Concat(Components);

    /// <summary>A published component has no objects: its inventory is all there is to report.</summary>
    public IEnumerable<ObjectChange> Components =>
        from each in Inventories
        let inventory = each.After ?? each.Before
        where inventory?.Format == FileFormats.Component
        select new ObjectChange("Component", inventory.Namespace, inventory.Name, each switch
        {
            (null, _) => ObjectAction.Created,
            (_, null) => ObjectAction.Deleted,
            var (stored, after) =>
                JsonNode.DeepEquals(stored.ToConfigMap(), after.ToConfigMap()) ? ObjectAction.Unchanged : ObjectAction.Replaced,
        });

    /// <summary>What the cluster does not allow, such as a name that is taken, is an error in <paramref name="diagnostics"/>.</summary>
    /// <param name="restartsEnded">Whether Compose services that have ended start again, as with <c>docker compose up</c>.</param>
    public static Task<ChangePlan> OfApplyAsync(
        IObjectStore store, IReadOnlyList<Application> applications, Diagnostics diagnostics, bool restartsEnded,
        CancellationToken cancel) =>
        new ChangePlan().PlanApplyAsync(store, applications, diagnostics, restartsEnded, cancel);

    /// <summary>Like an apply, but what <see cref="PreviousVersion"/> does not cover stays as it is.</summary>
    public static Task<ChangePlan> OfRollbackAsync(
        IObjectStore store, Application previous, Diagnostics diagnostics, CancellationToken cancel) =>
        new ChangePlan { IsRollback = true }.PlanApplyAsync(store, [previous], diagnostics, restartsEnded: false, cancel);

    /// <summary>Only the writes of an apply, for a caller that has the objects at hand.</summary>
    /// <param name="find">Returns an object, or null. Null to plan without a cluster.</param>
    public static ChangePlan OfWrites(IReadOnlyList<Application> applications, Func<ObjectName, JsonObject?>? find, Diagnostics diagnostics)
    {
        var plan = new ChangePlan();
        plan.PlanWrites(applications, find, ObjectUpdate.MatchesStored, others: [], diagnostics, restartsEnded: false);
        return plan;
    }

    async Task<ChangePlan> PlanApplyAsync(
        IObjectStore store, IReadOnlyList<Application> applications, Diagnostics diagnostics, bool restartsEnded, CancellationToken cancel)
    {
        await ReadInventoriesAsync(store, applications, cancel);
        var tracked = applications.Where(application => application.IsTracked).Select(Inventory.Of).ToArray();
        Inventory[] others = [.. before.Values.ExceptBy(tracked.Select(own => own.StoredAs), other => other.StoredAs)];
        Inventory[] dropped = [.. others.Where(other => applications.Any(application => WasInFileOf(application, other)))];
        others = [.. others.Except(dropped)];
        var names = applications.SelectMany(application => application.Objects.Select(application.NameOf)).ToArray();
        var namespaces = names.Select(name => name.Namespace).Union(tracked.Select(own => own.Namespace)).Except([""]).Select(NamespaceOf);
        var present = await FindAllAsync(store, names.Union(namespaces), cancel);
        var manifests = PlanWrites(applications, name => present[name], store.Matches, others, diagnostics, restartsEnded);
        var unchangedUnits = applications.Where(IsUnchangedUnit).SelectMany(unit => unit.Objects.Select(unit.NameOf)).ToHashSet();
        for (var i = 0; i < Writes.Count; i++)
        {
            Writes[i] = unchangedUnits.Contains(Writes[i].Name) && await FinishedUnits.WouldRunAgainAsync(store, Writes[i], cancel)
                ? Writes[i] with { HasSameSource = true, Action = ObjectAction.Unchanged }
                : await WithEndedPodsAsync(store, Writes[i], cancel);
        }
        var written = Writes.Select(write => write.Name).ToHashSet();
        foreach (var application in applications.Where(application => application.IsTracked))
        {
            var after = Inventory.Of(application);
            var stored = before.GetValueOrDefault(after.StoredAs);
            var removals = await PlanRemovalsAsync(store, after, (stored?.Objects ?? []).Except(written), others, volumes: false, cancel);
            var disabled = DisabledServices.Among(removals, application);
            foreach (var each in disabled) Removals[Removals.IndexOf(each)] = each with { Action = ObjectAction.Kept };
            // Their images keep their digests until their profile is applied again.
            if (disabled.Length > 0) after = after with { Record = after.Record.UnionBy(stored!.Record, each => each.Key).ToDictionary() };
            // Data that is kept stays listed, so that deleting the application with its volumes finds it.
            var kept = removals.Where(each => HoldsData(each.Present!) || IsLeftByRollback(each.Name)).Union(disabled);
            var revision = stored is null ? 0 : PlanRevision(stored, after);
            Inventories.Add((stored, after with { Objects = [.. after.Objects, .. kept.Select(each => each.Name)], Revision = revision }));
        }
        foreach (var gone in dropped)
        {
            await PlanRemovalsAsync(store, gone, gone.Objects.Except(written), others, volumes: false, cancel);
            Inventories.Add((gone, null));
        }
        await CheckAsync(store, manifests, diagnostics, cancel);
        return this;
    }

    /// <returns>The manifest of each write, for its position.</returns>
    Dictionary<ObjectName, Manifest> PlanWrites(
        IReadOnlyList<Application> applications, Func<ObjectName, JsonObject?>? find, Func<JsonObject, JsonObject, bool> matches,
        Inventory[] others, Diagnostics diagnostics, bool restartsEnded)
    {
        var objects = applications.SelectMany(application => application.Objects, (application, manifest) => (application, manifest))
            .DistinctBy(each => each.application.NameOf(each.manifest))
            .OrderBy(each => IsNeededFirst(each.manifest.Kind) ? 0 : 1).ToArray();
        HashSet<string> namespaces =
            ["", .. InitialNamespaces, .. objects.Where(each => each.manifest.Kind == "Namespace").Select(each => each.manifest.Name)];
        foreach (var name in applications.Where(each => each.IsTracked).Select(each => NamespaceOf(each.Namespace)))
        {
            if (!namespaces.Add(name.Name) || find is null) continue;
            if (find(name) is var found && (found is null || ObjectUpdate.IsDeleting(found)))
                Writes.Add(new(name, ObjectAction.Created, ObjectMeta.New("v1", name.Kind, name.Name), found));
        }
        foreach (var (application, manifest) in objects)
        {
            var name = application.NameOf(manifest);
            var present = find?.Invoke(name);
            if (find is not null && !namespaces.Contains(name.Namespace) && find(NamespaceOf(name.Namespace)) is null)
                diagnostics.Error(manifest.Fault("metadata.namespace", FaultReason.Invalid,
                    $"namespace '{name.Namespace}' does not exist: create it first, or put it into the same input"));
            if ((WhyTaken(application, manifest, present, others) ?? DisabledServices.WhyNotWritable(present, application)) is { } taken)
                diagnostics.Error(new(manifest.Source, 0, manifest.Where(manifest.Root), "", "", FaultReason.Duplicate, $"{name} {taken}"));
            var change = new PlannedChange(name, default, manifest.Root, present)
            {
                RunsAgain = restartsEnded && application.Format == FileFormats.Compose,
                ResetsReplicas = IsRollback || application.Format == FileFormats.Compose,
                HasSameSource = name.Kind == "Job" && IsUnchangedUnit(application),
            };
            var action = ObjectUpdate.Decide(change, matches).Action;
            var updated = action is ObjectAction.Created or ObjectAction.Recreated ? null : present;
            foreach (var use in UnsupportedFields.Added(name.Kind, manifest.Root, updated))
                diagnostics.Error(manifest.Fault(use.Field, FaultReason.Unsupported, use.Message) with { At = manifest.Where(use.Value) });
            Writes.Add(change with { Action = action });
        }
        return objects.ToDictionary(each => each.application.NameOf(each.manifest), each => each.manifest);
    }

    bool IsUnchangedUnit(Application application) => application.Format == FileFormats.Unit
        && before.GetValueOrDefault(Inventory.Of(application).StoredAs) is { IsPending: false } stored
        && stored.Record.GetValueOrDefault(AppliedUnit.TextKey) == application.Record.GetValueOrDefault(AppliedUnit.TextKey);

    async Task CheckAsync(IObjectStore store, Dictionary<ObjectName, Manifest> manifests, Diagnostics diagnostics, CancellationToken cancel)
    {
        var newInventories = Inventories.Where(each => each.Before is null).Select(each => each.After!)
            .Select(inventory => PlannedChange.Verbatim(inventory.StoredAs, inventory.ToConfigMap(), null));
        foreach (var (name, reason) in await AdmissionCheck.RunAsync(store, [.. Writes, .. newInventories, .. Removals], cancel))
            diagnostics.Error(manifests.GetValueOrDefault(name)?.Fault("", FaultReason.Forbidden, reason)
                ?? new($"{name}", 0, default, "", "", FaultReason.Forbidden, reason));
    }

    static async Task<PlannedChange> WithEndedPodsAsync(IObjectStore store, PlannedChange write, CancellationToken cancel)
    {
        var remains = write.Present.Below("spec", "template", "metadata", "annotations", RestartAnnotations.RemainKey).AsText() == "true";
        if (!write.RunsAgain || !remains || (await store.ReadinessAsync(write.Name, cancel)).EndedPods is not [_, ..] ended) return write;
        return write with { EndedPods = ended, Action = write.Action == ObjectAction.Unchanged ? ObjectAction.Restarted : write.Action };
    }

    /// <summary>Only a change in the files makes a new revision. Repairing or restarting an object does not.</summary>
    long PlanRevision(Inventory stored, Inventory after)
    {
        var listed = stored.Objects.ToHashSet();
        var names = listed.Union(after.Objects).Where(PreviousVersion.Covers).ToHashSet();
        var changes = Writes.Concat(Removals).Where(change => names.Contains(change.Name)).ToArray();
        if (!stored.IsPending && !changes.Any(IsNew)) return stored.Revision;
        var objects = changes.Where(change => listed.Contains(change.Name) && !ObjectUpdate.IsDeleting(change.Present))
            .Select(change => change.Present).OfType<JsonObject>()
            .Where(present => present.Label(ObjectMeta.InventoryNamespace) == stored.Namespace);
        ReplacedVersions.Add(PreviousVersion.Of(stored, objects));
        return stored.Revision + 1;

        bool IsNew(PlannedChange change) => change.Wanted is null
            ? change.Action == ObjectAction.Deleted
            : !listed.Contains(change.Name) || change is { HasSameSource: false, Present: { } present }
                && present.Annotation(ObjectMeta.Checksum) != change.Wanted.Annotation(ObjectMeta.Checksum);
    }

    bool IsLeftByRollback(ObjectName name) => IsRollback && !PreviousVersion.Covers(name);

    static ObjectName NamespaceOf(string name) => new("Namespace", "", name);

    /// <param name="volumes">Whether claims, namespaces and generated passwords are deleted too.</param>
    public static async Task<ChangePlan> OfDeleteAsync(
        IObjectStore store, IReadOnlyList<Application> applications, bool volumes, CancellationToken cancel)
    {
        var plan = new ChangePlan();
        await plan.ReadInventoriesAsync(store, applications, cancel);
        Inventory[] deleted = [.. applications.Select(Inventory.Of)];
        Inventory[] others = [.. plan.before.Values.ExceptBy(deleted.Select(own => own.StoredAs), other => other.StoredAs)];
        foreach (var own in deleted.Reverse())
        {
            var stored = plan.before.GetValueOrDefault(own.StoredAs);
            var names = own.Objects.Union(stored?.Objects ?? []).Reverse().OrderBy(name => IsNeededFirst(name.Kind) ? 1 : 0);
            await plan.PlanRemovalsAsync(store, own, names, others, volumes, cancel);
            plan.Inventories.Add((stored, null));
        }
        // As after docker compose down, the next apply starts with new anonymous volumes, and the old files are not lost.
        foreach (var (index, removal) in plan.Removals.Index().ToArray())
            if (removal.Present!.Annotation(ReleasedVolume.AnonymousAnnotation) == "true" && removal.Name.Kind == "PersistentVolumeClaim")
                plan.Removals[index] = removal with { Action = ObjectAction.Deleted, KeepsFiles = !volumes };
        return plan;
    }

    static async Task<OrderedDictionary<ObjectName, JsonObject?>> FindAllAsync(
        IObjectStore store, IEnumerable<ObjectName> names, CancellationToken cancel)
    {
        OrderedDictionary<ObjectName, JsonObject?> found = [];
        foreach (var batch in Overlapping.BatchesOf<ObjectName>([.. names]))
            await Overlapping.RunAsync(batch, name => store.FindAsync(name, cancel), found.Add);
        return found;
    }

    async Task ReadInventoriesAsync(IObjectStore store, IReadOnlyList<Application> applications, CancellationToken cancel)
    {
        trustsInventories = applications.Any(application => application.TrustsInventory);
        foreach (var group in applications.Where(application => application.IsTracked).GroupBy(application => application.Namespace))
        {
            foreach (var inventory in await store.InventoriesAsync(group.Key, cancel)) before[inventory.StoredAs] = inventory;
            // A list is one node's copy. Reading by name also finds what another node has just written.
            foreach (var name in group.Select(application => Inventory.Of(application).StoredAs))
            {
                if (await store.FindAsync(name, cancel) is { } found && Inventory.Read(found) is { } own) before[name] = own;
                else before.Remove(name);
            }
        }
    }

    /// <summary>
    /// A file's name alone proves nothing, because most are called score.yaml. Both must have been applied from it together.
    /// </summary>
    bool WasInFileOf(Application application, Inventory other) =>
        application.FileName is { } file && (other.Format, other.Namespace) == (application.Format, application.Namespace)
        && before.GetValueOrDefault(Inventory.Of(application).StoredAs)?.Record.GetValueOrDefault(Inventory.FileKey) is { } shared
        && shared.StartsWith($"{file}\n", StringComparison.Ordinal) && other.Record.GetValueOrDefault(Inventory.FileKey) == shared;

    async Task<List<PlannedChange>> PlanRemovalsAsync(
        IObjectStore store, Inventory owner, IEnumerable<ObjectName> names, Inventory[] others, bool volumes, CancellationToken cancel)
    {
        List<PlannedChange> planned = [];
        foreach (var (name, present) in await FindAllAsync(store, names.Except(Removals.Select(removal => removal.Name)), cancel))
        {
            if (present is null || ObjectUpdate.IsDeleting(present)) continue;
            if (owner.Name.Length > 0 && !IsOwn(owner, name, present)) continue;
            var stays = !volumes && HoldsData(present) || present.Annotation(ObjectMeta.BindMount) == "true" || IsLeftByRollback(name)
                || others.Any(other => other.Objects.Contains(name));
            planned.Add(new(name, stays ? ObjectAction.Kept : ObjectAction.Deleted, null, present));
        }
        Removals.AddRange(planned);
        return planned;
    }

    /// <summary>
    /// Whoever can edit an inventory must not be able to have an object deleted by listing it there. One that the role edit cannot delete
    /// must therefore say itself that it comes from this application.
    /// </summary>
    bool IsOwn(Inventory owner, ObjectName name, JsonObject present)
    {
        if (present.Label(ObjectMeta.InventoryNamespace) != owner.Namespace) return false;
        if (trustsInventories || EditRole.Writes(name.Kind) && name.Namespace == owner.Namespace) return true;
        var isShared = present.Annotation(ObjectMeta.Shared) == "true";
        if (owner.Format == FileFormats.Kubernetes) return isShared || present.Label(ObjectMeta.ApplicationName) == owner.Name;
        return owner.Format == FileFormats.Score && isShared && present.Label(ComponentRenderer.InstanceLabel).Length > 0;
    }

    /// <summary>
    /// Kubernetes manifests name their objects themselves, so they may take over any. A converted name may clash by chance.
    /// </summary>
    static string? WhyTaken(Application application, Manifest wanted, JsonObject? present, Inventory[] others)
    {
        if (application.Format == FileFormats.Kubernetes || present is null || ObjectUpdate.IsDeleting(present)) return null;
        if (present.Label(ObjectMeta.InventoryNamespace) != application.Namespace)
            return "already exists, and does not come from this file: delete it, or choose another namespace";
        var isShared = wanted.Root.Annotation(ObjectMeta.Shared) == "true" && present.Annotation(ObjectMeta.Shared) == "true";
        return !isShared && others.FirstOrDefault(other => other.Objects.Contains(application.NameOf(wanted))) is { } owner
            ? $"belongs to the application {owner.Name} ({owner.Format}): delete that, or choose another namespace"
            : null;
    }

    static bool IsNeededFirst(string kind) => kind is "Namespace" or "PersistentVolume" or "CustomResourceDefinition";

    /// <summary>Deleting a namespace or a definition deletes everything in it.</summary>
    static bool HoldsData(JsonObject present) => present.Annotation(ObjectMeta.Keep) == "true"
        || present["kind"].AsText() is "PersistentVolumeClaim" or "PersistentVolume" or "Namespace" or "CustomResourceDefinition";
}
