using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>Removes the rows that two passes in a row find unneeded. A row can arrive before the object or member that needs it.</summary>
sealed class RowRemover(IRowWriter writer)
{
    readonly HashSet<Uid> removing = []; // looked up only
    SortedSet<Uid> found = [];

    public bool IsWaiting => found.Count > 0;

    public void Clear() => found.Clear();

    public void Pass(IEnumerable<Uid> unneeded, Turn turn)
    {
        var before = found;
        found = [.. unneeded];
        foreach (var row in found)
            if (before.Contains(row) && removing.Add(row)) writer.Remove(row, turn, (removed, _) => removing.Remove(removed));
    }
}
