using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>Finds the namespace of any row: that of its object, or of its pod's workload.</summary>
sealed class RowNamespaces(Catalog objects, ITables tables)
{
    /// <summary>Empty if it has none, or none that this node knows.</summary>
    public string Of(Row row)
    {
        if (OwnerOf(row) is not { } owner) return "";
        if (objects.Find(owner) is { } known) return known.Name.Namespace;
        // The catalog gets a new object only at the end of the turn.
        return tables.Find(owner) is { } stored ? Catalog.TryReadBirth(stored)?.Name.Namespace ?? "" : "";
    }

    static Uid? OwnerOf(Row row)
    {
        if (row.Kind == RowKind.Object) return row.Uid;
        if (row.Kind != RowKind.Admission) return PodFacts.ReadPod(row)?.Workload;
        try
        {
            return AdmissionCodec.ReadBirth(row[Fields.Birth]!.Value.Value).Run.Pod.Workload;
        }
        catch (Exception unreadable) when (Codec.IsMalformed(unreadable))
        {
            return null;
        }
    }
}
