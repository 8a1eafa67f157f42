using System.Buffers.Binary;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>The latest loss of an acknowledged write to an object, as a cell of its row.</summary>
/// <param name="Lost">The write that lost. It tells a new conflict from an earlier one with the same message.</param>
sealed record WriteConflict(Dot Lost, string Message)
{
    public const string Field = "gossip.conflict", Reason = "WriteConflict";

    const int DotBytes = 2 * sizeof(ulong);

    public static WriteConflict? Of(Row row)
    {
        if (row[Field] is not { Value.Length: > DotBytes } cell) return null;
        var bytes = cell.Value.Span;
        var writer = new WriterId(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        var lost = new Dot(writer, BinaryPrimitives.ReadUInt64LittleEndian(bytes[sizeof(ulong)..]));
        return new WriteConflict(lost, Encoding.UTF8.GetString(bytes[DotBytes..]));
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[DotBytes + Encoding.UTF8.GetByteCount(Message)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Lost.Writer.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(sizeof(ulong)), Lost.Seq);
        Encoding.UTF8.GetBytes(Message, bytes.AsSpan(DotBytes));
        return bytes;
    }
}
