using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>The kinds that a node serves at a moment: its own, and those that users defined. Immutable.</summary>
sealed class KindSet
{
    public static readonly KindSet BuiltIn = new([], 0);

    readonly IReadOnlyList<Definition> definitions;

    sealed record Definition(ObjectView Held, CustomKind[] Kinds);

    /// <summary>Of the view that it was made from.</summary>
    readonly ulong version;

    KindSet(IReadOnlyList<Definition> definitions, ulong version) => (All, this.definitions, this.version) =
        ([.. ServedKinds.All, .. definitions.SelectMany(one => one.Kinds)], definitions, version);

    public IReadOnlyList<ServedKind> All { get; }

    public ServedKind? OfPlural(string group, string version, string plural) =>
        All.Concat(FormerVersions.All).FirstOrDefault(known => known.Group == group && known.Version == version && known.Plural == plural);

    public ServedKind? Find(string apiVersion, string kind) =>
        All.FirstOrDefault(known => known.Kind == kind && known.ApiVersion == apiVersion);

    /// <summary>The same set as long as the definitions are: what is kept of a kind is kept by the kind itself.</summary>
    public KindSet As(ClusterIndex cluster)
    {
        var now = cluster.ObjectsOf(CustomResourceDefinitionKind.Instance.Kind).ToArray();
        if (cluster.View.Version < version || now.Select(Stamp).SequenceEqual(definitions.Select(one => Stamp(one.Held)))) return this;
        // Watches of a kind end when it is made anew, so a kind whose own definition is unchanged is kept.
        var known = definitions.ToDictionary(one => Stamp(one.Held));
        return new KindSet(
            [.. now.Select(held => known.GetValueOrDefault(Stamp(held)) ?? new(held, [.. CustomResourceDefinitionKind.KindsOf(held)]))],
            cluster.View.Version);
    }

    static (Core.Primitives.Uid, ulong) Stamp(ObjectView held) => (held.Uid, held.Version);
}
