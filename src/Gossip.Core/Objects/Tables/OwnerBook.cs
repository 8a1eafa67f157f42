using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// Objects that name others as their owners, by <c>metadata.ownerReferences</c>. Who has lost every owner is garbage, as in Kubernetes. An
/// owner that this node has never heard of may still arrive; one that it has seen and holds no more is gone.
/// </summary>
sealed class OwnerBook(ITables tables, Catalog catalog, PodOwners pods) : ITableObserver
{
    /// <summary>The finalizer of an owner that waits for its dependents. For them it counts as gone.</summary>
    public const string Foreground = "foregroundDeletion";

    readonly SortedDictionary<Uid, ImmutableArray<OwnerReference>> owners = []; // by dependent
    readonly SortedDictionary<Uid, SortedSet<Uid>> dependents = []; // by owner
    readonly SortedSet<Uid> ownerless = []; // none of their owners is plainly there

    /// <summary>To be deleted: what they belonged to is gone.</summary>
    public IEnumerable<CatalogObject> Orphans(Instant now)
    {
        foreach (var uid in ownerless)
            if (catalog.Find(uid) is { IsDeleting: false } held && owners[uid].All(owner => IsGone(owner, held, now))) yield return held;
    }

    public bool HasDependents(Uid owner) => dependents.ContainsKey(owner);

    /// <summary>Whether an owner of it is being deleted in the foreground.</summary>
    public bool IsAwaited(Uid dependent) => owners.TryGetValue(dependent, out var named) && named.Any(owner => Waits(owner.Uid));

    /// <summary>A dependent that is on its way out must go first. One that also owns the owner would wait for it in turn.</summary>
    public bool IsBlocked(Uid owner) => dependents.TryGetValue(owner, out var own) && own.Any(dependent =>
        ownerless.Contains(dependent) && owners[dependent].Any(named => named.Uid == owner && named.Blocks) && !Owns(dependent, owner, [])
        && MayBlock(dependent, owner));

    /// <summary>An object came, changed or went.</summary>
    public void Note(CatalogObject held, bool gone)
    {
        var now = gone ? [] : OwnerReference.Read(held.Json(Fields.OwnerReferences));
        if (owners.TryGetValue(held.Uid, out var before) || !now.IsEmpty) Put(held, before.IsDefault ? [] : before, now);
        JudgeDependentsOf(held.Uid);
    }

    public void OnFacts(Slot slot)
    {
        foreach (var instance in pods.Note(slot)) JudgeDependentsOf(instance);
    }

    public void OnSlot(Slot? before, Slot? after)
    {
        if (before is not null && after is null) OnFacts(before);
    }

    void Put(CatalogObject held, ImmutableArray<OwnerReference> before, ImmutableArray<OwnerReference> now)
    {
        foreach (var (owner, _, _) in before)
        {
            if (now.Any(named => named.Uid == owner) || !dependents[owner].Remove(held.Uid) || dependents[owner].Count > 0) continue;
            dependents.Remove(owner);
            pods.Remove(owner);
        }
        foreach (var (owner, podName, _) in now)
        {
            if (!dependents.TryGetValue(owner, out var own)) dependents.Add(owner, own = []);
            own.Add(held.Uid);
            if (podName is not null) pods.Add(owner, held.Name.Namespace, podName);
        }
        if (now.IsEmpty) owners.Remove(held.Uid);
        else owners[held.Uid] = now;
        Judge(held.Uid);
    }

    void JudgeDependentsOf(Uid owner)
    {
        if (!dependents.TryGetValue(owner, out var own)) return;
        foreach (var dependent in own) Judge(dependent);
    }

    void Judge(Uid dependent)
    {
        if (owners.TryGetValue(dependent, out var named) && !named.Any(IsThere)) ownerless.Add(dependent);
        else ownerless.Remove(dependent);
    }

    bool IsThere(OwnerReference owner) =>
        owner.PodName is not null ? pods.IsCurrent(owner.Uid) : tables.Find(owner.Uid) is not null && !Waits(owner.Uid);

    /// <summary>A pod on a silent node keeps its own labels, because it may be the replica that stays when a partition heals.</summary>
    bool IsGone(OwnerReference owner, CatalogObject dependent, Instant now) => owner.PodName is null
        ? tables.Covers(owner.Uid)
        : pods.IsGone(owner.Uid, ifReplaced: ObjectKinds.RoleOf(dependent.Name) != KindRole.PodMetadata, now);

    /// <summary>Otherwise a user of one namespace could keep another's objects from being deleted.</summary>
    bool MayBlock(Uid dependent, Uid owner) =>
        catalog.Find(owner)?.Name.Namespace is not { Length: > 0 } home || catalog.Find(dependent)?.Name.Namespace == home;

    bool Waits(Uid owner) => catalog.Find(owner) is { IsDeleting: true } held && held.Finalizers.Contains(Foreground);

    bool Owns(Uid ancestor, Uid uid, HashSet<Uid> visited) => visited.Add(uid) && owners.TryGetValue(uid, out var named)
        && named.Any(owner => owner.Uid == ancestor || Owns(ancestor, owner.Uid, visited));
}
