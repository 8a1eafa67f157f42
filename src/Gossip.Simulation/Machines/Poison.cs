using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Simulation.Machines;

/// <summary>What a faulty member sends: a row that nobody can read, in front of good ones.</summary>
internal static class Poison
{
    static readonly Uid NoDot = new(1, 0);
    static readonly Row Unreadable = new(NoDot, RowKind.Object, [new Cell(Fields.Birth, NoDot.Birth, 1, default, new byte[1])]);

    /// <summary>The frame with such a row, where it is one of anti-entropy with rows.</summary>
    public static ReadOnlySpan<byte> Into(ReadOnlySpan<byte> frame)
    {
        ReadOnlyMemory<byte> rest = frame[Limits.EnvelopeHeader..].ToArray();
        if (!Envelope.TryNext(ref rest, out var kind, out var body, out _) || kind != MessageKind.Repair) return frame;
        if (Codec.Read<Repair>(body) is not { Rows.Count: > 0 } repair) return frame;
        var poisoned = new WireBuffer();
        poisoned.Write(frame[..Limits.EnvelopeHeader]);
        Envelope.Append(poisoned, repair with { Rows = [Unreadable, .. repair.Rows] });
        return poisoned.Written;
    }
}
