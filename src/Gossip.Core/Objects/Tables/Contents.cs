using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>The objects inside namespaces and custom kinds that are being deleted. Nothing is indexed for the others.</summary>
sealed class Contents(Catalog catalog)
{
    /// <summary>
    /// As in Kubernetes. <c>kubectl delete -f</c> often deletes a namespace first, and fails for each of its objects that is gone already.
    /// </summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    sealed record Container(CatalogObject Object, Predicate<ObjectName> Contains, SortedSet<Uid> Inside)
    {
        public Instant? SeenAt { get; set; }
    }

    readonly SortedDictionary<Uid, Container> terminating = [];

    /// <summary>To be deleted before their container.</summary>
    public IEnumerable<CatalogObject> Doomed(Instant now) => terminating.Count == 0 ? [] : DoomedAt(now); // mostly allocates nothing

    IEnumerable<CatalogObject> DoomedAt(Instant now) => terminating.Values.Where(container => now >= (container.SeenAt ??= now) + Delay)
        .SelectMany(container => Of(container.Object)).Where(held => !held.IsDeleting);

    /// <summary>A partition may have created a successor with the same name, whose objects are spared.</summary>
    public IEnumerable<CatalogObject> Of(CatalogObject held)
    {
        if ((terminating.GetValueOrDefault(held.Uid) ?? Search(held)) is not { } container) return [];
        var hasSuccessor = catalog.Find(held.Name) is { } counting && counting != held;
        return container.Inside.Select(uid => catalog.Find(uid)!).Where(inside => !hasSuccessor || inside.Birth.Parent == held.Uid);
    }

    /// <summary>An object came, changed or went.</summary>
    public void Note(CatalogObject held, bool gone)
    {
        if (!gone && held.IsDeleting && ObjectKinds.Of(held.Name).Finalizer is { } own && held.Finalizers.Contains(own))
        {
            if (!terminating.ContainsKey(held.Uid) && Search(held) is { } found) terminating.Add(held.Uid, found);
        }
        else if (terminating.Count > 0) terminating.Remove(held.Uid);
        if (terminating.Count == 0) return;
        foreach (var container in terminating.Values)
        {
            if (gone) container.Inside.Remove(held.Uid);
            else if (container.Contains(held.Name)) container.Inside.Add(held.Uid);
        }
    }

    Container? Search(CatalogObject held) => ObjectKinds.Of(held.Name).ContentsOf(held.Name, held.Json) is { } contains
        ? new Container(held, contains, [.. Candidates(held.Name).Where(other => contains(other.Name)).Select(other => other.Uid)])
        : null;

    IEnumerable<CatalogObject> Candidates(ObjectName container) =>
        container.Kind == NamespaceKind.Kind ? catalog.InNamespace(container.Name) : catalog.All;
}
