using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// <c>metadata.generation</c>: the writes to the cells of an object's desired state. Each cell counts its own, so the sum never falls in a
/// merge, and rises when the two sides of a partition changed different fields. A write of two fields therefore counts twice.
/// </summary>
static class Generations
{
    public static (string Field, ReadOnlyMemory<byte> Value) RaisingCell => (Fields.Raised, "1"u8.ToArray());

    public static ulong Of(CatalogObject held)
    {
        var writes = held.IsDeleting ? 1UL : 0UL; // controllers that skip other changes must see a deletion
        var forgotten = 0U;
        foreach (var cell in held.Row)
        {
            if (cell.Field == Fields.Raised || IsDesiredState(held.Name, cell.Field)) writes += cell.Generation;
            else if (IsCustom(held.Name) && ForgottenKeys.IsCell(cell.Field)) forgotten = Math.Max(forgotten, cell.Generation);
        }
        writes += forgotten;
        return held.Birth.InitialFields is { } initial ? 1 + writes - Math.Min(initial, writes) : writes;
    }

    /// <summary>A custom resource need not have a spec. Its controller skips changes that leave the generation as it is.</summary>
    public static bool IsDesiredState(ObjectName name, string field) => field.StartsWith("spec.", StringComparison.Ordinal)
        || IsCustom(name) && !ObjectRules.IsReserved(field) && field.Split('.')[0] is not ("metadata" or "managed" or "status");

    static bool IsCustom(ObjectName name) => name.Kind.Contains('.');
}
