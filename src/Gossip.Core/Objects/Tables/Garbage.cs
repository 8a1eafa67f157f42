using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Owners;

namespace Gossip.Core.Tables;

/// <summary>
/// Which rows nobody needs any more: an object being deleted without finalizers, of which no node that answers still runs a pod;
/// whatever is left of pods whose object is gone; and what somebody put into a namespace that was removed meanwhile. Dead nodes are not
/// waited for: when one returns, the object's birth dot is covered and its row is not there, so the node ends the pod itself.
/// </summary>
sealed class Garbage(ITables tables, Catalog catalog, FactsBook facts, PodOwners pods, OwnershipBook ownership)
{
    readonly SortedSet<Uid> deleting = [];
    readonly SortedSet<PodId> orphans = [];
    readonly SortedDictionary<Uid, Uid> parentless = []; // objects whose namespace has no row here: not yet, or not any more
    readonly Dictionary<Uid, HashSet<Uid>> children = []; // by namespace or pod; their order never matters

    public OwnerBook Owners { get; } = new(tables, catalog, pods);
    public Contents Contents { get; } = new(catalog);

    /// <summary>Objects that are being deleted, and wait for finalizers.</summary>
    public IEnumerable<CatalogObject> Finalizing =>
        deleting.Count == 0 ? [] : deleting.Select(uid => catalog.Find(uid)!).Where(held => held.HasFinalizers);

    public bool IsEmpty => deleting.Count == 0 && orphans.Count == 0;

    /// <summary>An object came, changed or went.</summary>
    public void Note(CatalogObject workload, bool gone)
    {
        IndexChild(workload, gone);
        NoteParent(workload, gone);
        Owners.Note(workload, gone);
        Contents.Note(workload, gone);
        if (gone || !workload.IsDeleting) deleting.Remove(workload.Uid);
        else deleting.Add(workload.Uid);
        if (!gone) return;
        facts.Past.Remove(workload.Uid);
        foreach (var (pod, known) in PodsOf(workload.Uid, workload))
            if (!known.IsEmpty) orphans.Add(pod);
    }

    public void Note(PodId pod, PodFacts known)
    {
        if (known.IsEmpty) orphans.Remove(pod);
        else if (catalog.Find(pod.Workload) is null && tables.Find(pod.Workload) is null && tables.Covers(pod.Workload)) orphans.Add(pod);
    }

    /// <summary>Objects whose namespace or whose owners are gone, whenever they arrive: to be deleted like the others in it.</summary>
    public IEnumerable<CatalogObject> Abandoned(Instant now)
    {
        foreach (var (child, parent) in parentless)
            if (tables.Covers(parent) && catalog.Find(child) is { } held) yield return held;
        foreach (var orphan in Owners.Orphans(now)) yield return orphan;
        foreach (var inside in Contents.Doomed(now)) yield return inside;
    }

    void NoteParent(CatalogObject held, bool gone)
    {
        if (!gone && !held.IsDeleting && held.Birth.Parent != Uid.None && tables.Find(held.Birth.Parent) is null)
            parentless[held.Uid] = held.Birth.Parent;
        else if (parentless.Count > 0) parentless.Remove(held.Uid);
        if (!children.TryGetValue(held.Uid, out var own)) return;
        foreach (var child in own) NoteParent(catalog.Find(child)!, gone: false);
    }

    void IndexChild(CatalogObject child, bool gone)
    {
        var parent = child.Birth.Parent;
        if (parent == Uid.None) return;
        if (!children.TryGetValue(parent, out var siblings)) children[parent] = siblings = [];
        if (gone) siblings.Remove(child.Uid);
        else siblings.Add(child.Uid);
        if (siblings.Count == 0) children.Remove(parent);
    }

    /// <summary>Whether a deleted object must stay for its pods, wherever they run.</summary>
    public bool IsKeptByPods(CatalogObject held) =>
        ownership.Needs(held) || PodsOf(held.Uid, held).Any(pod => !pod.Facts.Admissions.IsEmpty);

    /// <param name="holdsLock">Such a placement outlasts its object, so that a new one of the same name waits for it.</param>
    public IEnumerable<Uid> Find(Func<Admission, bool> answers, Func<Admission, bool> holdsLock)
    {
        foreach (var uid in deleting)
        {
            var held = catalog.Find(uid);
            if (held is not null && ownership.Needs(held)) continue;
            if (held is not { HasFinalizers: true } && !PodsOf(uid, held).Any(pod => pod.Facts.Admissions.Any(answers))) yield return uid;
        }
        foreach (var pod in orphans)
        {
            if (facts.Find(pod) is not { } known) continue;
            foreach (var row in known.Rows) yield return row;
            foreach (var admission in known.Admissions)
                if (!answers(admission) && !holdsLock(admission)) yield return admission.Uid;
        }
    }

    /// <summary>Everything known of an object's pods, with a slot and without.</summary>
    public IEnumerable<(PodId Pod, PodFacts Facts)> PodsOf(Uid uid, CatalogObject? workload)
    {
        // Slots come first: one of a deleted workload has a placement, which ends most searches at once.
        foreach (var slot in workload?.Slots ?? Enumerable.Empty<Slot>())
            if (slot.Facts is { } known) yield return (slot.Id, known);
        foreach (var stray in facts.StraysOf(uid)) yield return stray;
    }
}
