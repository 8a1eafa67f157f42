using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Nodes;

/// <summary>Keeps this node's <see cref="CardOverflow"/> in its Node object, and removes that of an earlier start.</summary>
sealed class OverflowWriter(IMemberList members, SlotTable slots, IRowWriter writer) : INodePart
{
    ulong? seenChanges;
    bool hasSynced, isWriting;

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnSettled(Turn turn)
    {
        if (!hasSynced || isWriting || seenChanges == slots.Nodes.SettingsChanges) return;
        if (members.Authority.State == AuthorityState.Unjoined) return;
        if (members.Find(members.Self) is not { IsLive: true, Card: var card }) return;
        seenChanges = slots.Nodes.SettingsChanges;
        var name = NodeBook.NameOf(card.Name);
        if (slots.Objects.Every(name).FirstOrDefault(HasLostName) is { } loser)
        {
            isWriting = true;
            writer.Remove(loser.Uid, turn, OnWritten);
            return;
        }
        var node = slots.Objects.Find(name);
        var changes = StoredOverflow.Changes(node, card.Overflow);
        if (changes.Count == 0) return;

        isWriting = true;
        var cells = changes.ConvertAll(field => (field.Path, field.Json));
        if (node is null)
        {
            // An operator may be creating the object elsewhere. Theirs then wins, and this node writes again.
            var birth = new ObjectBirth(name, "v1") { IsProvisional = true };
            writer.Create(RowKind.Object, [(Fields.Birth, birth.ToBytes()), .. cells], turn, OnWritten);
            return;
        }
        foreach (var field in changes) cells.AddRange(ElementMerge.CellsFor(node, field.Path, field.Json));
        writer.Edit(node.Uid, [.. cells], turn, OnWritten);
    }

    static bool HasLostName(CatalogObject node) =>
        node is { NameConflict: true, Birth.IsProvisional: true } && !StoredOverflow.Read(node).IsEmpty;

    void OnWritten(Uid row, Turn turn) => isWriting = false;
}
