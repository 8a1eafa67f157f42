using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>The kinds that a node serves at a moment: its own, and those that users defined. Immutable.</summary>
sealed class KindSet
{
    public static readonly KindSet BuiltIn = new(ServedKinds.All, []);

    readonly IReadOnlyList<ObjectView> definitions;

    KindSet(IReadOnlyList<ServedKind> all, IReadOnlyList<ObjectView> definitions) => (All, this.definitions) = (all, definitions);

    public IReadOnlyList<ServedKind> All { get; }

    public ServedKind? OfPlural(string group, string version, string plural) =>
        All.Concat(FormerVersions.All).FirstOrDefault(known => known.Group == group && known.Version == version && known.Plural == plural);

    public ServedKind? Find(string apiVersion, string kind) =>
        All.FirstOrDefault(known => known.Kind == kind && known.ApiVersion == apiVersion);

    /// <summary>The same set as long as the definitions are: what is kept of a kind is kept by the kind itself.</summary>
    public KindSet As(ClusterIndex cluster)
    {
        var now = cluster.ObjectsOf(CustomResourceDefinitionKind.Instance.Kind).Where(held => !held.Deleting).ToArray();
        if (now.Select(Stamp).SequenceEqual(definitions.Select(Stamp))) return this;
        return new KindSet([.. ServedKinds.All, .. now.SelectMany(CustomResourceDefinitionKind.KindsOf)], now);
    }

    static (Core.Primitives.Uid, ulong) Stamp(ObjectView held) => (held.Uid, held.Version);
}
