using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <summary>
/// Reports acknowledged writes that lost to a concurrent one. Only the node that first merges the two can tell, so it records the loss in
/// the object's row, from which every node makes a Warning event.
/// </summary>
sealed class ConflictReporter(Replicator rows, Catalog objects) : INodePart
{
    /// <summary>Fields that one message names.</summary>
    const int MaxFields = 8;

    public void OnSettled(Turn turn)
    {
        if (rows.Conflicts.Count == 0) return;
        foreach (var conflicts in rows.Conflicts.GroupBy(conflict => conflict.LostIn.Uid))
            if (objects.Find(conflicts.Key) is { } stored) Report(stored, [.. conflicts.Where(IsUsers)], turn);
        rows.Conflicts.Clear();
    }

    void Report(CatalogObject stored, CellConflict[] conflicts, Turn turn)
    {
        if (conflicts.Length == 0) return;
        var named = conflicts.Take(MaxFields).Select(conflict => Describe(stored.Name.Kind, conflict)).Distinct();
        var more = conflicts.Length > MaxFields ? $"; and {conflicts.Length - MaxFields} more fields" : "";
        var message = $"Concurrent writes: {string.Join("; ", named)}{more}. Check the object, and repeat the change if it is still needed";
        var record = new WriteConflict(conflicts[0].Lost.Dot, message);
        if (WriteConflict.Of(stored.Row) == record) return;
        turn.Note(new NodeNote(NoteLevel.Warning, WriteConflict.Reason, stored.Name.ToString(), message));
        List<(string, ReadOnlyMemory<byte>)> cells = [(WriteConflict.Field, record.ToBytes())];
        // A tie changes the desired state on one side, and no generation there. Controllers would skip that change.
        if (conflicts.Any(conflict => IsTie(stored.Name, conflict))) cells.Add(Generations.RaisingCell);
        rows.Edit(stored.Uid, [.. cells], turn);
    }

    static bool IsTie(ObjectName name, CellConflict conflict) =>
        conflict.Lost.Generation == conflict.Kept.Generation && Generations.IsDesiredState(name, conflict.Lost.Field);

    /// <summary>Field managers follow from the fields, and of a map that both sides wrote by element only an element can be lost.</summary>
    static bool IsUsers(CellConflict conflict)
    {
        var field = conflict.Lost.Field;
        if (Fields.FieldOfElement(field) is not null) return true;
        return !ObjectRules.IsReserved(field) && !field.StartsWith("managed.", StringComparison.Ordinal) && field != Fields.Voters
            && !(ElementMerge.IsByElement(conflict.LostIn, field) && ElementMerge.IsByElement(conflict.KeptIn, field));
    }

    /// <summary>Never quotes a value: it may be a Secret's.</summary>
    static string Describe(string kind, CellConflict conflict)
    {
        var (lost, lostIn, kept, keptIn) = conflict;
        var field = Fields.FieldOfElement(lost.Field) is { } whole
            ? $"{whole}[{ElementMerge.KeyOf(kind, lost) ?? ElementMerge.KeyOf(kind, kept)}]"
            : lost.Field;
        return $"the change of {field} through {NodeOf(lostIn, lost)} was overwritten by the one through {NodeOf(keptIn, kept)}";
    }

    static string NodeOf(Row row, Cell cell) => WriterCells.NodeOf(row, cell) is { } name ? $"node {name}" : "another node";
}
