using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>How an object ends: its row is removed, or marked until the pods that follow from it, or its finalizers, are done.</summary>
static class ObjectEnd
{
    /// <param name="grace">For its pods; null for their own.</param>
    /// <param name="finalizers">Null for those that it has.</param>
    /// <param name="staying">For a workload, <see cref="OwnershipBook.CellsAtDeletion"/>.</param>
    public static void Begin(
        CatalogObject held, TimeSpan? grace, IRowWriter writer, Turn turn, WriteDone then, ImmutableArray<string>? finalizers = null,
        List<(string, ReadOnlyMemory<byte>)>? staying = null)
    {
        var wanted = finalizers ?? held.Finalizers;
        if (IsOver(held, wanted))
        {
            writer.Remove(held.Uid, turn, then);
            return;
        }
        var given = grace ?? held.Spec?.Template?.TerminationGrace ?? TimeSpan.Zero;
        writer.Edit(held.Uid, [(Fields.Deleting, Deletion.WriteGrace(given)), .. CellsFor(held, wanted), .. staying ?? []], turn, then);
    }

    /// <summary>An object that is being deleted keeps only some of its finalizers.</summary>
    public static void Release(CatalogObject held, ImmutableArray<string> remaining, IRowWriter writer, Turn turn, WriteDone then)
    {
        if (IsOver(held, remaining)) writer.Remove(held.Uid, turn, then);
        else writer.Edit(held.Uid, [.. CellsFor(held, remaining)], turn, then);
    }

    static bool IsOver(CatalogObject held, ImmutableArray<string> finalizers) =>
        finalizers.IsEmpty && ObjectKinds.RoleOf(held.Name) != KindRole.Workload;

    static List<(string, ReadOnlyMemory<byte>)> CellsFor(CatalogObject held, ImmutableArray<string> finalizers)
    {
        if (finalizers.SequenceEqual(held.Finalizers)) return [];
        ReadOnlyMemory<byte> json = finalizers.IsEmpty
            ? []
            : Encoding.UTF8.GetBytes(new JsonArray([.. finalizers.Select(name => (JsonNode)name)]).ToJsonString());
        return [(Fields.Finalizers, json), .. ElementMerge.CellsFor(held, Fields.Finalizers, json)];
    }
}
