using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Upgrades;

/// <summary>Finds stored workloads that this version cannot run, as when an earlier version ignored an invalid field.</summary>
static class RejectedWorkloads
{
    /// <summary>One line each: the object, the field and the problem.</summary>
    public static IEnumerable<string> In(StoreContents contents)
    {
        var (table, catalog) = (new RowTable(), new Catalog());
        new Recovery(table, new HybridClock()).Read(contents);
        foreach (var row in table.Rows(RowKind.Object))
            if (catalog.Apply(new RowChange(row.Uid, row.Kind, null, row)) is { IsDeleting: false } stored
                && ObjectKinds.WorkloadOf(stored.Name)?.Derive(stored.Json, row.Cells.Select(cell => cell.Field), null, null)
                    is { Problem.Length: > 0 } spec)
                yield return $"{stored.Name}: {spec.Field} {spec.Problem}";
    }
}
