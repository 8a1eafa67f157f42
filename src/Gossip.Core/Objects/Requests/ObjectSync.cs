using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <summary>Brings two nodes' copies of one object up to date without waiting for gossip.</summary>
sealed class ObjectSync(Catalog objects, Replicator rows)
{
    /// <summary>Leaves room in a frame for the name (3 × 256 B) and for two lists of 16 uids with their marks (1 KiB).</summary>
    const int MaxRowBytes = RowCodec.PartMost - 1024;

    public ImmutableArray<RowState> StatesOf(ObjectName name) =>
        [.. objects.Every(name).Take(ObjectDelta.MaxRows).Select(stored => new RowState(stored.Uid, stored.Row.Mark()))];

    /// <summary>What a node that has <paramref name="theirs"/> may be missing.</summary>
    public ObjectDelta DeltaFor(ObjectName name, ImmutableArray<RowState> theirs)
    {
        var states = StatesOf(name);
        var changed = ImmutableArray.CreateBuilder<Row>();
        var (bytes, isComplete) = (0, true);
        foreach (var state in states)
        {
            if (theirs.Contains(state) || rows.Find(state.Uid) is not { } row) continue;
            bytes += RowCodec.Measure(row);
            if (bytes <= MaxRowBytes && row.Count <= Wire.Limits.Cells) changed.Add(row);
            else isComplete = false;
        }
        var removed = theirs.Select(state => state.Uid).Where(uid => rows.Find(uid) is null && rows.Covers(uid));
        return new ObjectDelta(states, changed.DrainToImmutable(), [.. removed], isComplete);
    }

    /// <summary>The catalog shows the result once the turn has settled.</summary>
    public void Merge(ObjectDelta delta, Turn turn) => rows.Merge(delta.Rows, delta.Removed, turn);
}
