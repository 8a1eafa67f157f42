using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Rollouts;

namespace Gossip.Core.Tables.Owners;

/// <summary>
/// Orphaned, released and adopted pods. A pod derives from one row for life, so a change of owner never restarts it: the row of a deleted
/// workload stays, hidden, while it has released pods, and an adopter derives fewer pods of its own. Costs nothing while there are none.
/// </summary>
sealed class OwnershipBook(
    ITables tables, Catalog catalog, KeyedSet<PodId, Slot> slots, FactsBook facts, IMemberList members, PodOwners pods) : ITableObserver
{
    /// <summary>Of a slot: its generation is the first epoch after a released pod was deleted.</summary>
    public const string RemovedField = "removed";

    readonly SortedSet<Uid> rows = [];
    readonly SortedDictionary<Uid, SortedSet<Uid>> adopters = []; // by the row that they adopted from
    SortedSet<Uid> owningPods = [];

    public bool IsEmpty => rows.Count == 0;

    /// <summary>Half of a cluster is not enough, even after the partition grace: the other half would choose other pods.</summary>
    public bool HasMajority => members.Authority is { HasMajority: true, MayDecide: true };

    /// <summary>The workloads that have released or adopted something. Adopters come last, because they count the others' pods.</summary>
    public CatalogObject[] Workloads => [.. rows.Select(uid => catalog.Find(uid)!).OrderBy(held => held.Adopted is not null)];

    /// <summary>The objects that some workload has adopted from.</summary>
    public IEnumerable<CatalogObject> Sources => adopters.Count == 0 ? [] : adopters.Keys.Select(catalog.Find).OfType<CatalogObject>();

    /// <summary>Why this node may not change an owner now; null if it may. Two sides of a partition must not both write the cell.</summary>
    public string? WhyNotChanged(Stamp createdAt) => HasMajority || members.Authority.IsUnshared(createdAt) ? null
        : IsCatchingUp ? "this node is catching up with its peers: try again in a few seconds"
        : $"this node {members.Authority}: use a node that reaches the majority, {members.Remedy()}";

    /// <summary>Nothing else keeps this node from changing owners.</summary>
    public bool IsCatchingUp => members.Authority.State == AuthorityState.Returning;

    /// <summary>
    /// The cells to write with a workload's deletion. Without a majority there are none, because they would overwrite what the majority
    /// releases meanwhile. <see cref="Effective"/> then keeps the pods that have other owners.
    /// </summary>
    public List<(string, ReadOnlyMemory<byte>)> CellsAtDeletion(CatalogObject workload, bool orphans = false) =>
        orphans || HasMajority ? PodOwnership.CellsAtDeletion(workload, orphans) : [];

    /// <summary>A workload came, changed or went. Returns the pods whose owners may differ now; null if it concerns none.</summary>
    public List<PodId>? Note(CatalogObject held, in RowChange change)
    {
        var isGone = change.After is null;
        if (!rows.Contains(held.Uid) && !adopters.ContainsKey(held.Uid)
            && (isGone || (held.Json(PodOwnership.Field).IsEmpty && held.Json(AdoptedSet.Field).IsEmpty))) return null;
        List<PodId> concerned = [.. held.Slots.Select(slot => slot.Id), .. PodsOfSources(held)];
        foreach (var source in held.Adopted?.Sources ?? [])
            if (adopters[source].Remove(held.Uid) && adopters[source].Count == 0) adopters.Remove(source);
        if (change.Before?[PodOwnership.Field]?.Dot != change.After?[PodOwnership.Field]?.Dot && !isGone)
            held.Ownerships = PodOwnership.Read(held);
        held.Adopted = isGone ? null : AdoptedSet.Read(held);
        foreach (var source in held.Adopted?.Sources ?? [])
            if (!adopters.TryAdd(source, [held.Uid])) adopters[source].Add(held.Uid);
        if (isGone || (held.Ownerships.IsEmpty && held.Adopted is null)) rows.Remove(held.Uid);
        else rows.Add(held.Uid);
        if (change.Before?[PodOwnership.Field]?.Dot != change.After?[PodOwnership.Field]?.Dot) TrackOwningPods();
        concerned.AddRange(PodsOfSources(held));
        return concerned;
    }

    public void OnFacts(Slot slot)
    {
        if (rows.Count == 0 && slot.Ownership is null) return;
        pods.Note(slot);
        var workload = catalog.Find(slot.Id.Workload);
        var record = workload?.Ownerships.GetValueOrDefault(slot.Id) is { } stored ? Effective(workload, stored) : null;
        // A deleted pod keeps its record while it ends, unless its workload wants the slot back.
        var isOutdated = record is not null && (record.IsReleased ? slot.IsDesired && IsRemoved(record) : slot.LeastEpoch > record.Since);
        slot.Ownership = isOutdated ? null : record;
    }

    /// <summary>A workload's own pods, without as many as it has adopted, and with those that it has released.</summary>
    public ImmutableArray<Cohort> Complete(CatalogObject workload, ImmutableArray<Cohort> own)
    {
        if (!rows.Contains(workload.Uid)) return own;
        var kind = ObjectKinds.WorkloadOf(workload.Name)!;
        var released = workload.Ownerships.Values.Select(record => Effective(workload, record))
            .Where(record => record.IsReleased && !IsRemoved(record)).ToArray();
        HashSet<SlotKey> occupied = kind.HasPlaces ? [.. released.Select(record => record.Pod.Key)] : [];
        var adopted = kind.IsRolledOut ? 0 : PodsAdoptedBy(workload).Count(IsActive); // a rollout counts its own
        var pods = own
            .SelectMany(cohort => cohort.Keys.SkipLast(adopted).Except(occupied).Select(key => (cohort.Template, Key: key)))
            .Concat(released.Select(record => (record.Template, record.Pod.Key)));
        return
        [
            .. pods.GroupBy(pod => pod.Template.Hash)
                .Select(alike => new Cohort(alike.First().Template, [.. new SortedSet<SlotKey>(alike.Select(pod => pod.Key))])),
        ];
    }

    /// <summary>It counts as a replica.</summary>
    public static bool IsActive(Slot slot) =>
        slot is { IsDesired: true, Succeeded: false } && !slot.Admissions.Any(run => slot.Counts(run) && run.HasEnded);

    /// <summary>The workloads that may have adopted pods of a row.</summary>
    public IEnumerable<CatalogObject> AdoptersFrom(Uid source) =>
        adopters.TryGetValue(source, out var all) ? all.Select(catalog.Find).OfType<CatalogObject>() : [];

    /// <summary>For a pod of an adopted ReplicaSet, that is the Deployment.</summary>
    public CatalogObject? AdopterOf(Slot slot) => !adopters.ContainsKey(slot.Id.Workload) ? null
        : slot.Ownership is { IsReleased: true } record ? AdopterOf(slot.Id, slot.Labels, record.Owners)
        : catalog.Find(slot.Id.Workload) is { } source ? AdopterOf(source)
        : null;

    /// <summary>Of a bare pod or a ReplicaSet.</summary>
    public CatalogObject? AdopterOf(CatalogObject held) => adopters.ContainsKey(held.Uid)
        ? AdopterOf(PodId.WholeOf(held.Uid), PodSelection.LabelsOf(held), held.Json(Fields.OwnerReferences))
        : null;

    public IEnumerable<CatalogObject> ObjectsAdoptedBy(CatalogObject adopter) =>
        (adopter.Adopted?.Entries ?? []).Where(entry => entry.Key == SlotKey.Whole).Select(entry => catalog.Find(entry.Workload))
        .OfType<CatalogObject>().Where(held => AdopterOf(held) == adopter);

    /// <summary>With those that are terminating.</summary>
    public IEnumerable<Slot> PodsAdoptedBy(CatalogObject adopter) => adopter.Adopted is null ? []
        : ObjectsAdoptedBy(adopter).SelectMany(held => held.Slots).Where(slot => slot.Ownership is not { IsReleased: true })
            .Concat(ReleasedPodsAdoptedBy(adopter));

    /// <summary>What is deleted with an adopter: all that has no other owner.</summary>
    public (CatalogObject[] Objects, Slot[] Pods) DependentsOf(CatalogObject adopter) => (
        [.. ObjectsAdoptedBy(adopter).Where(held => !held.IsDeleting && AreGone(held.Json(Fields.OwnerReferences)))],
        [.. ReleasedPodsAdoptedBy(adopter).Where(slot => slot.IsDesired && AreGone(slot.Ownership!.Owners))]);

    /// <summary>Every owner in a list is known to be deleted.</summary>
    public bool AreGone(ReadOnlyMemory<byte> ownerReferences) =>
        OwnerReference.Read(ownerReferences).All(owner => owner.PodName is null && IsGone(owner.Uid));

    /// <summary>A released pod had owners, which may be pods, and all are gone.</summary>
    public bool HasLostOwners(PodOwnership record, Instant now) => OwnerReference.Read(record.Owners) is [_, ..] owners
        && owners.All(owner => owner.PodName is null ? IsGone(owner.Uid) : pods.IsGone(owner.Uid, ifReplaced: true, now));

    public bool IsGone(Uid row) => tables.Covers(row) && (tables.Find(row) is null || catalog.Find(row) is { IsDeleting: true });

    /// <summary>The row of a deleted workload is still needed. Without a majority, the other side may have created it again.</summary>
    public bool Needs(CatalogObject deleted) => rows.Contains(deleted.Uid)
        ? !members.Authority.MayDecide || deleted.Slots.Any(slot => slot.IsDesired) || DependentsOf(deleted) is not ([], [])
        : MayHaveReleasedElsewhere(deleted);

    /// <summary>A deleted workload is gone for readers once its last own pod is, although its row may stay.</summary>
    public bool IsHidden(CatalogObject held) => held.IsDeleting && ObjectKinds.WorkloadOf(held.Name) is not (null or PodKind)
        && !held.HasFinalizers && !held.Slots.Any(slot => slot.Ownership is not { IsReleased: true }
            && slot.Admissions.Any(run => members.Find(run.Node) is { HasPods: true }));

    /// <summary>A deleted workload releases its pods that have other owners, also if the deletion did not write that down.</summary>
    PodOwnership Effective(CatalogObject workload, PodOwnership record)
    {
        if (record.IsReleased || !workload.IsDeleting) return record;
        // The record may be left over from a pod that was replaced or scaled away before.
        var isReplaced = facts.Find(record.Pod)?.Greatest(Fields.LeastEpoch)?.Generation > record.Since.Value && !IsRemoved(record);
        if (isReplaced || workload.NameConflict || !Cohorts.Have(Cohorts.Of(workload, facts), record.Pod)) return record;
        return record with { Control = PodControl.None };
    }

    /// <summary>Removing the row would discard what the majority wrote to it. A deleted namespace ends those pods anyway.</summary>
    bool MayHaveReleasedElsewhere(CatalogObject deleted) => !members.Authority.MayDecideOn(deleted.CreatedAt)
        && ObjectKinds.WorkloadOf(deleted.Name) is not (null or PodKind)
        && (deleted.Birth.Parent == Uid.None || !IsGone(deleted.Birth.Parent));

    void TrackOwningPods()
    {
        SortedSet<Uid> named = [];
        foreach (var workload in Workloads)
            foreach (var record in workload.Ownerships.Values.Where(record => !record.Owners.IsEmpty))
                foreach (var (uid, name, _) in OwnerReference.Read(record.Owners))
                    if (name is not null && named.Add(uid)) pods.Add(uid, workload.Name.Namespace, name);
        foreach (var uid in owningPods.Except(named)) pods.Remove(uid);
        owningPods = named;
    }

    IEnumerable<PodId> PodsOfSources(CatalogObject adopter) =>
        (adopter.Adopted?.Sources ?? []).SelectMany(source => catalog.Find(source)?.Slots ?? []).Select(slot => slot.Id);

    IEnumerable<Slot> ReleasedPodsAdoptedBy(CatalogObject adopter) => (adopter.Adopted?.Entries ?? []).Select(slots.Find).OfType<Slot>()
        .Where(slot => slot.Ownership is { IsReleased: true } && AdopterOf(slot) == adopter);

    /// <summary>Of two workloads that were created at the same moment, the one with the lower uid has it.</summary>
    CatalogObject? AdopterOf(PodId entry, Labels labels, ReadOnlyMemory<byte> owners) => PodSelection.HasController(owners) ? null
        : AdoptersFrom(entry.Workload).FirstOrDefault(adopter =>
            !adopter.NameConflict && adopter.Adopted!.Entries.Contains(entry) && adopter.Adopted.Selector.Matches(labels));

    bool IsRemoved(PodOwnership record) => facts.Find(record.Pod)?.Greatest(RemovedField)?.Generation > record.Since.Value;
}
