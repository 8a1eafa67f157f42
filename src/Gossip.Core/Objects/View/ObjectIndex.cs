using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.View;

/// <summary>
/// The objects of a view, by kind, namespace and name, and by uid. Those that are being deleted or lost their name are among them.
/// Immutable.
/// </summary>
sealed class ObjectIndex
{
    public static readonly ObjectIndex Empty = new(
        new(ByName),
        new((one, other) => one.Uid.CompareTo(other.Uid) is not 0 and var order ? order : one.Name.CompareTo(other.Name)));

    readonly SortedChunks<ObjectView> byName, byUid;
    readonly DerivedValues<ObjectView> derived;
    ImmutableArray<ObjectView> flat;

    ObjectIndex(SortedChunks<ObjectView> byName, SortedChunks<ObjectView> byUid, DerivedValues<ObjectView>? derived = null)
    {
        this.byName = byName;
        this.byUid = byUid;
        this.derived = derived ?? new(byName);
    }

    /// <summary>In order of kind, namespace and name.</summary>
    public SortedChunks<ObjectView> All => byName;

    public static ObjectIndex Of(ImmutableArray<ObjectView> objects)
    {
        if (objects.IsDefaultOrEmpty) return Empty;
        var index = Empty.With([], objects);
        index.flat = objects;
        return index;
    }

    /// <summary>In order of namespace, kind and name. The first call costs as much as there are objects.</summary>
    public ImmutableArray<ObjectView> ToArray() => !flat.IsDefault ? flat : flat =
        [.. byName.GroupBy(held => held.Name.Namespace).OrderBy(group => group.Key, StringComparer.Ordinal).SelectMany(group => group)];

    public static int ByName(ObjectView one, ObjectView other) =>
        one.Name.CompareTo(other.Name) is not 0 and var order ? order : one.Uid.CompareTo(other.Uid);

    public static int CompareKind(ObjectView stored, string kind) => string.CompareOrdinal(stored.Name.Kind, kind);

    /// <summary>Defines an index of some objects, in the order of <see cref="All"/>.</summary>
    public static DerivedIndex<ObjectView, ObjectView> Subset(Func<ObjectView, bool> includes) =>
        new(stored => includes(stored) ? [stored] : [], ByName);

    public ObjectIndex With(IReadOnlyCollection<ObjectView> removed, IReadOnlyCollection<ObjectView> added)
    {
        if (removed.Count + added.Count == 0) return this;
        var all = byName.With(removed, added);
        return new(all, byUid.With(removed, added), derived.Next(all, removed.Count + added.Count));
    }

    public TValue Get<TValue>(Derived<ObjectView, TValue> definition)
        where TValue : class => derived.Get(definition);

    public ObjectView? Find(Uid uid) => byUid.Find(uid, static (held, key) => held.Uid.CompareTo(key));

    /// <summary>The first object of a name that has not lost it to another.</summary>
    public ObjectView? Find(ObjectName name) => Named(name).FirstOrDefault(held => !held.NameConflict);

    public IEnumerable<ObjectView> Named(ObjectName name) => byName.Range(name, static (held, key) => held.Name.CompareTo(key));

    public IEnumerable<ObjectView> OfKind(string kind) => byName.Range(kind, CompareKind);

    public IEnumerable<ObjectView> OfKind(string kind, string @namespace) => byName.Range((kind, @namespace), static (held, key) =>
        string.CompareOrdinal(held.Name.Kind, key.kind) is not 0 and var order
            ? order
            : string.CompareOrdinal(held.Name.Namespace, key.@namespace));

    public IEnumerable<ObjectView> OfRole(KindRole role) => Kinds().Where(kind => ObjectKinds.RoleOf(new(kind, "", "")) == role)
        .SelectMany(OfKind);

    public IEnumerable<ObjectView> InNamespace(string @namespace) => Kinds().SelectMany(kind => OfKind(kind, @namespace));

    /// <inheritdoc cref="SortedChunks{T}.Since"/>
    public IEnumerable<(ObjectView? Before, ObjectView? After)> Since(ObjectIndex earlier) => byName.Since(earlier.byName);

    IEnumerable<string> Kinds()
    {
        for (var kind = ""; byName.First(kind, IsAfter) is { } next;) yield return kind = next.Name.Kind;

        static int IsAfter(ObjectView held, string kind) => string.CompareOrdinal(held.Name.Kind, kind) > 0 ? 1 : -1;
    }
}
