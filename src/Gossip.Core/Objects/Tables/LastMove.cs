using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>The last attempt to move a pod, kept with its slot so that every node can explain it.</summary>
/// <param name="From">The run that was to end.</param>
/// <param name="To">The run that was to replace it.</param>
/// <param name="Attempts">How many other nodes were tried in a row because the pod does not start.</param>
/// <param name="Node">The name of the node that it was to leave.</param>
/// <param name="Why">For people.</param>
sealed record LastMove(Epoch From, Epoch To, int Attempts, string Node, string Why)
{
    const int FieldCount = 7, MinFields = 5, MaxName = 63;

    /// <summary>Whether its node was being drained.</summary>
    public bool IsDrain { get; init; }

    /// <summary>The ports of its Services on which the old run accepted no connection. The new one need not either.</summary>
    public ImmutableArray<ushort> ClosedPorts { get; init; } = [];

    /// <summary>Null if there was none, or if it cannot be read.</summary>
    public static LastMove? Of(Slot slot)
    {
        if (slot.Facts?.Greatest(Fields.Moved) is not { IsNull: false } cell) return null;
        try
        {
            var reader = new MessagePackReader(cell.Value);
            var fields = Codec.ReadArray(ref reader, MinFields, "move");
            var move = new LastMove(
                new Epoch(reader.ReadUInt32()), new Epoch(reader.ReadUInt32()), reader.ReadUInt16(),
                Codec.ReadText(ref reader, MaxName, "move.node"), Codec.ReadText(ref reader, AdmissionCodec.MessageMax, "move.why"));
            if (fields < FieldCount) return move;
            var isDrain = reader.ReadBoolean();
            var closed = new ushort[Codec.ReadCount(ref reader, StartCheckTerms.MaxPorts, "move.ports")];
            for (var i = 0; i < closed.Length; i++) closed[i] = reader.ReadUInt16();
            return move with { IsDrain = isDrain, ClosedPorts = [.. closed] };
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    public byte[] ToBytes()
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(FieldCount);
        writer.Write(From.Value);
        writer.Write(To.Value);
        writer.Write(Math.Min(Attempts, ushort.MaxValue));
        Codec.WriteText(ref writer, Node, MaxName);
        Codec.WriteText(ref writer, Why, AdmissionCodec.MessageMax);
        writer.Write(IsDrain);
        writer.WriteArrayHeader(ClosedPorts.Length);
        foreach (var port in ClosedPorts) writer.Write(port);
        writer.Flush();
        return buffer.Written.ToArray();
    }
}
