using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Jobs;

/// <summary>A Job is over: a fact that its keeper tells once. Nothing of it starts any more.</summary>
/// <param name="At">By the keeper's wall clock.</param>
/// <param name="Failure">Kubernetes' reason, such as <c>BackoffLimitExceeded</c>; empty when all completions are there.</param>
sealed record JobEnd(WallTime At, string Failure, string Message)
{
    const int FieldsCount = 3, TextMax = 400;

    public byte[] ToBytes()
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(FieldsCount);
        writer.Write(At.UnixMilliseconds);
        Codec.WriteText(ref writer, Failure, TextMax);
        Codec.WriteText(ref writer, Message, TextMax);
        writer.Flush();
        return buffer.Written.ToArray();
    }

    /// <summary>Null for a cell that is not there, or is no end.</summary>
    public static JobEnd? Read(Cell? cell)
    {
        if (cell is not { IsNull: false } held) return null;
        try
        {
            var reader = new MessagePackReader(held.Value);
            Codec.ReadArray(ref reader, FieldsCount, "end");
            return new JobEnd(
                new WallTime(reader.ReadInt64()), Codec.ReadText(ref reader, TextMax, "end.failure"),
                Codec.ReadText(ref reader, TextMax, "end.message"));
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }
}
