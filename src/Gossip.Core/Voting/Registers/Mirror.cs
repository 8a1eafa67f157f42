using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Registers;

/// <summary>
/// Copies what a register was seen to hold into the tables, where lists and watches of all nodes find it. Whoever saw the latest version
/// writes it; of two rows for one name that with the later version counts, and the next copy removes the other.
/// </summary>
sealed class Mirror(Catalog objects, IRowWriter writer)
{
    readonly Dictionary<ObjectName, (Uid Row, Uid Of, uint Version)> made = []; // on their way to the log; looked up only
    readonly HashSet<Uid> removed = []; // the same

    public void Show(ObjectName name, in RegisterState state, Turn turn)
    {
        var strong = state.IsEmpty ? null : StrongObject.Read(state.Value);
        if (!state.IsEmpty && strong is null) return; // of a later build
        var row = made.TryGetValue(name, out var own) && own.Of == strong?.Uid ? own.Row : Uid.None;
        var shown = row == Uid.None ? 0 : own.Version;
        foreach (var held in objects.Every(name).Where(held => held.Birth.IsCopy))
        {
            if (held.Count > state.Version) return; // somebody knows better
            if (row == Uid.None && strong is not null && held.Strong?.Uid == strong.Uid) (row, shown) = (held.Uid, held.Count);
            else if (held.Uid != row) Remove(held.Uid, turn);
        }
        if (own.Row != Uid.None && own.Row != row) Remove(own.Row, turn);
        if (strong is null || shown >= state.Version) return;
        var birth = new ObjectBirth(name, strong.ApiVersion) { Parent = strong.Parent, IsCopy = true };
        if (row == Uid.None) row = writer.Create(RowKind.Object, [(Fields.Birth, birth.ToBytes())], turn);
        var version = state.Version;
        made[name] = (row, strong.Uid, version);
        writer.Raise(row, Fields.Strong, state.Version, state.Value, turn, (written, _) =>
        {
            if (made.TryGetValue(name, out var last) && last.Row == written && last.Version == version) made.Remove(name);
        });
    }

    void Remove(Uid row, Turn turn)
    {
        if (removed.Add(row)) writer.Remove(row, turn, (gone, _) => removed.Remove(gone));
    }
}
