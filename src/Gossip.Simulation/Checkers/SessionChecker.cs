using System.Runtime.InteropServices;
using Gossip.Core;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;
using MessagePack;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// R6: after a session that says that it is complete, the node that opened it has all that its peer had when it answered.
/// R12: that holds also when a row of the session could not be read.
/// </summary>
internal sealed class SessionChecker(World world) : Checker(world, "R6")
{
    sealed record Owed(ulong Session, int Life, Row[] Rows, int Frames = 0, bool HadPoison = false);

    static readonly RowKind[] Kinds = Enum.GetValues<RowKind>();

    readonly Dictionary<SimNode, Owed> open = []; // one session of each opener
    Owed? ending;

    public override void SessionGoesOn(SimNode at, in Message message)
    {
        var reader = new MessagePackReader(message.Body);
        if (message.Kind == MessageKind.ShardList) Begin(at, World.NodeOf(message.Sender), ShardList.Read(ref reader));
        else if (open.TryGetValue(at, out var owed)) Follow(at, owed, Repair.Read(ref reader));
    }

    public override void After(SimNode node, in NodeInput input)
    {
        if (ending is not { } owed) return;
        ending = null;
        World.Sometimes.Count(owed.HadPoison ? "a session with an unreadable row is complete" : "a session is complete");
        if (Array.Find(owed.Rows, row => Lacks(node.Machine!.Tables, row)) is { } lacking)
            World.Violate(owed.HadPoison ? "R12" : Rule, node, $"lacks {lacking.Kind} {lacking.Uid} after a complete session");
    }

    /// <summary>Only while the list is true: a node that has restarted since may have lost what it listed.</summary>
    void Begin(SimNode peer, SimNode? opener, in ShardList list)
    {
        if (opener is { IsUp: true } && list.Hashes.Span.SequenceEqual(MemoryMarshal.AsBytes(opener.Machine!.Tables.Table.Hashes)))
            open[opener] = new Owed(list.Session, opener.Life, [.. Kinds.SelectMany(peer.Machine!.Tables.Rows)]);
    }

    void Follow(SimNode opener, Owed owed, in Repair frame)
    {
        if (frame.Session != owed.Session) return;
        open.Remove(opener);
        if (frame.Index != owed.Frames || opener.Life != owed.Life || !frame.Flags.HasFlag(RepairFlags.Complete)) return;
        owed = owed with { Frames = owed.Frames + 1, HadPoison = owed.HadPoison || frame.Poisoned > 0 };
        if (frame.Flags.HasFlag(RepairFlags.Last)) ending = owed;
        else open[opener] = owed;
    }

    static bool Lacks(Replicator tables, Row row)
    {
        if (tables.Find(row.Uid) is not { } held) return !tables.Covers(row.Uid);
        if (held.Mark() == row.Mark()) return false;
        foreach (var cell in ForgottenKeys.Drop(row, held))
            if (held[cell.Field] is not { } own || (own.Generation, own.Stamp).CompareTo((cell.Generation, cell.Stamp)) < 0) return true;
        return false;
    }
}
