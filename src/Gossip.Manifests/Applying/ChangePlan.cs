using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats.Score;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <param name="Wanted">Null for an object that the files no longer have.</param>
/// <param name="Present">Null if the cluster has none.</param>
sealed record PlannedChange(ObjectName Name, ObjectAction Action, JsonObject? Wanted, JsonObject? Present);

/// <summary>Everything that applying or deleting applications does. It is decided before the first write.</summary>
sealed class ChangePlan
{
    readonly IObjectStore store;
    readonly Dictionary<ObjectName, Inventory> before = [];
    readonly bool trustsInventories;

    ChangePlan(IObjectStore store, bool trustsInventories) => (this.store, this.trustsInventories) = (store, trustsInventories);

    /// <summary>In the order in which they are written.</summary>
    public List<PlannedChange> Writes { get; } = [];

    /// <summary>Deleted or kept, after the writes.</summary>
    public List<PlannedChange> Removals { get; } = [];

    /// <summary>Each application's inventory as it is stored now, and as it will be. Null for none.</summary>
    public List<(Inventory? Before, Inventory? After)> Inventories { get; } = [];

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

    /// <summary>An object that is not the application's own is an error in <paramref name="diagnostics"/>.</summary>
    public static async Task<ChangePlan> OfApplyAsync(
        IObjectStore store, IReadOnlyList<Application> applications, Diagnostics diagnostics, CancellationToken cancel)
    {
        var plan = await ReadInventoriesAsync(store, applications, cancel);
        var tracked = applications.Where(application => application.IsTracked).Select(Inventory.Of).ToArray();
        Inventory[] others = [.. plan.before.Values.ExceptBy(tracked.Select(own => own.StoredAs), other => other.StoredAs)];
        Inventory[] dropped = [.. others.Where(other => applications.Any(application => plan.WasInFileOf(application, other)))];
        others = [.. others.Except(dropped)];
        var objects = applications.SelectMany(application => application.Objects, (application, manifest) => (application, manifest))
            .DistinctBy(each => each.application.NameOf(each.manifest))
            .OrderBy(each => IsNeededFirst(each.manifest.Kind) ? 0 : 1).ToArray();
        var listed = objects.Where(each => each.manifest.Kind == "Namespace").Select(each => each.manifest.Name);
        foreach (var @namespace in tracked.Select(own => own.Namespace).Except([ObjectMeta.DefaultNamespace, .. listed]))
        {
            var name = new ObjectName("Namespace", "", @namespace);
            if (await store.FindAsync(name, cancel) is var found && (found is null || ObjectUpdate.IsDeleting(found)))
                plan.Writes.Add(new(name, ObjectAction.Created, ObjectMeta.New("v1", "Namespace", @namespace), found));
        }
        foreach (var (application, manifest) in objects)
        {
            var name = application.NameOf(manifest);
            var present = await store.FindAsync(name, cancel);
            if (WhyTaken(application, manifest, present, others) is { } taken)
                diagnostics.Error(manifest.Source, manifest.Where(manifest.Root), "", $"{name} {taken}");
            plan.Writes.Add(new(name, ObjectUpdate.Decide(manifest.Root, present).Action, manifest.Root, present));
        }
        var written = plan.Writes.Select(write => write.Name).ToHashSet();
        foreach (var after in tracked)
        {
            var stored = plan.before.GetValueOrDefault(after.StoredAs);
            var removals = await plan.PlanRemovalsAsync(after, (stored?.Objects ?? []).Except(written), others, volumes: false, cancel);
            // Data that is kept stays listed, so that deleting the application with its volumes finds it.
            var data = removals.Where(removal => removal.Action == ObjectAction.Kept && HoldsData(removal.Present!));
            plan.Inventories.Add((stored, after with { Objects = [.. after.Objects, .. data.Select(removal => removal.Name)] }));
        }
        foreach (var gone in dropped)
        {
            await plan.PlanRemovalsAsync(gone, gone.Objects.Except(written), others, volumes: false, cancel);
            plan.Inventories.Add((gone, null));
        }
        return plan;
    }

    /// <param name="volumes">Whether claims, namespaces and generated passwords are deleted too.</param>
    public static async Task<ChangePlan> OfDeleteAsync(
        IObjectStore store, IReadOnlyList<Application> applications, bool volumes, CancellationToken cancel)
    {
        var plan = await ReadInventoriesAsync(store, applications, cancel);
        Inventory[] deleted = [.. applications.Select(Inventory.Of)];
        Inventory[] others = [.. plan.before.Values.ExceptBy(deleted.Select(own => own.StoredAs), other => other.StoredAs)];
        foreach (var own in deleted.Reverse())
        {
            var stored = plan.before.GetValueOrDefault(own.StoredAs);
            var names = own.Objects.Union(stored?.Objects ?? []).Reverse().OrderBy(name => IsNeededFirst(name.Kind) ? 1 : 0);
            await plan.PlanRemovalsAsync(own, names, others, volumes, cancel);
            plan.Inventories.Add((stored, null));
        }
        return plan;
    }

    static async Task<ChangePlan> ReadInventoriesAsync(
        IObjectStore store, IReadOnlyList<Application> applications, CancellationToken cancel)
    {
        var plan = new ChangePlan(store, applications.Any(application => application.TrustsInventory));
        foreach (var group in applications.Where(application => application.IsTracked).GroupBy(application => application.Namespace))
        {
            foreach (var inventory in await store.InventoriesAsync(group.Key, cancel)) plan.before[inventory.StoredAs] = inventory;
            // A list is one node's copy. Reading by name also finds what another node has just written.
            foreach (var name in group.Select(application => Inventory.Of(application).StoredAs))
            {
                if (await store.FindAsync(name, cancel) is { } found && Inventory.Read(found) is { } own) plan.before[name] = own;
                else plan.before.Remove(name);
            }
        }
        return plan;
    }

    /// <summary>
    /// A file's name alone proves nothing, because most are called score.yaml. Both must have been applied from it together.
    /// </summary>
    bool WasInFileOf(Application application, Inventory other) =>
        application.FileName is { } file && (other.Format, other.Namespace) == (application.Format, application.Namespace)
        && before.GetValueOrDefault(Inventory.Of(application).StoredAs)?.Record.GetValueOrDefault(Inventory.FileKey) is { } shared
        && shared.StartsWith($"{file}\n", StringComparison.Ordinal) && other.Record.GetValueOrDefault(Inventory.FileKey) == shared;

    async Task<List<PlannedChange>> PlanRemovalsAsync(
        Inventory owner, IEnumerable<ObjectName> names, Inventory[] others, bool volumes, CancellationToken cancel)
    {
        List<PlannedChange> planned = [];
        foreach (var name in names.Except(Removals.Select(removal => removal.Name)).ToArray())
        {
            if (await store.FindAsync(name, cancel) is not { } present || ObjectUpdate.IsDeleting(present)) continue;
            if (owner.Name.Length > 0 && !IsOwn(owner, name, present)) continue;
            var stays = !volumes && HoldsData(present) || others.Any(other => other.Objects.Contains(name));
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
