using Gossip.Core.Kinds;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.View;

/// <summary>A namespace with its parsed labels.</summary>
sealed record NamespaceLabels(ObjectView Source, Labels Labels)
{
    public static readonly DerivedIndex<ObjectView, NamespaceLabels> Index = new(
        stored => ObjectKinds.RoleOf(stored.Name) == KindRole.NamespaceLabels && !stored.NameConflict
            ? [new(stored, NamespaceBook.WithName(stored.Name.Name, NodeBook.ReadLabels(stored[Fields.Labels] ?? default)))]
            : [],
        (one, other) => ObjectIndex.ByName(one.Source, other.Source));

    /// <summary>Several while one of that name is being deleted.</summary>
    public static IEnumerable<NamespaceLabels> Named(string name, ObjectIndex objects) =>
        objects.Get(Index).Range(name, static (one, key) => string.CompareOrdinal(one.Source.Name.Name, key));
}
