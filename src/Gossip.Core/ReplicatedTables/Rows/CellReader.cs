using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>
/// Reads a row's cells in place. Every node has the rows of every pod in memory, so their cells are packed bytes, and become objects
/// only on request.
/// </summary>
/// <remarks>
/// The first byte is the row's kind. Then each cell has its stamp, five varints, its name and its value. The varints are its writer and
/// sequence number, both XORed with the birth's, its generation, and the two lengths.
/// </remarks>
struct CellReader
{
    const int MaxHeadBytes = sizeof(ulong) + 2 * 10 + 3 * 5;

    /// <summary>Those that the core writes and reads itself are the same string wherever they are read. The most usual first.</summary>
    static readonly string[] Known =
        [Fields.Birth, Fields.Status, Fields.Round, Fields.Template, Fields.Replicas, Fields.Labels, Fields.Annotations, Fields.Selector,
            Fields.Deleting, Fields.Skip, Fields.LeastEpoch, Fields.Succeeded];

    readonly byte[] bytes;
    readonly Dot birth;
    int nameLength, valueLength;
    int end = 1; // of the current cell

    internal CellReader(byte[] bytes, Dot birth) => (this.bytes, this.birth) = (bytes, birth);

    /// <summary>Of the field, in UTF-8.</summary>
    public readonly ReadOnlySpan<byte> Name => bytes.AsSpan(end - valueLength - nameLength, nameLength);

    public Dot Dot { get; private set; }
    public uint Generation { get; private set; }
    public Stamp Stamp { get; private set; }
    public readonly ReadOnlyMemory<byte> Value => bytes.AsMemory(end - valueLength, valueLength);

    public readonly Cell Current => new(NameOf(Name), Dot, Generation, Stamp, Value);

    public readonly bool IsOf(string field) => Ascii.Equals(Name, field) || !Ascii.IsValid(Name) && NameOf(Name) == field;

    /// <inheritdoc cref="Cell.Overrides"/>
    public readonly bool Overrides(in CellReader other) =>
        new Cell("", Dot, Generation, Stamp, default).Overrides(new Cell("", other.Dot, other.Generation, other.Stamp, default));

    public bool MoveNext()
    {
        if (end == bytes.Length) return false;
        Stamp = new Stamp(BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(end)));
        var at = end + sizeof(ulong);
        Dot = new Dot(new WriterId(birth.Writer.Value ^ ReadNumber(bytes, ref at)), birth.Seq ^ ReadNumber(bytes, ref at));
        Generation = (uint)ReadNumber(bytes, ref at);
        nameLength = (int)ReadNumber(bytes, ref at);
        valueLength = (int)ReadNumber(bytes, ref at);
        end = at + nameLength + valueLength;
        return true;
    }

    internal static byte[] Pack(RowKind kind, Dot birth, ReadOnlySpan<Cell> cells)
    {
        Span<byte> head = stackalloc byte[MaxHeadBytes];
        var length = 1;
        foreach (ref readonly var cell in cells)
            length += WriteHead(head, birth, cell) + Encoding.UTF8.GetByteCount(cell.Field) + cell.Value.Length;

        var bytes = new byte[length];
        bytes[0] = (byte)kind;
        var at = 1;
        foreach (ref readonly var cell in cells)
        {
            at += WriteHead(bytes.AsSpan(at), birth, cell);
            at += Encoding.UTF8.GetBytes(cell.Field, bytes.AsSpan(at));
            cell.Value.Span.CopyTo(bytes.AsSpan(at));
            at += cell.Value.Length;
        }
        return bytes;
    }

    internal static string NameOf(ReadOnlySpan<byte> name)
    {
        foreach (var known in Known)
            if (Ascii.Equals(name, known)) return known;
        return Encoding.UTF8.GetString(name);
    }

    /// <summary>Returns the number of bytes written.</summary>
    static int WriteHead(Span<byte> into, Dot birth, in Cell cell)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(into, cell.Stamp.Value);
        ReadOnlySpan<ulong> numbers =
        [
            birth.Writer.Value ^ cell.Dot.Writer.Value, birth.Seq ^ cell.Dot.Seq, cell.Generation,
            (ulong)Encoding.UTF8.GetByteCount(cell.Field), (ulong)cell.Value.Length,
        ];
        var length = sizeof(ulong);
        foreach (var number in numbers)
        {
            var rest = number;
            for (; rest >= 0x80; rest >>= 7) into[length++] = (byte)(rest | 0x80);
            into[length++] = (byte)rest;
        }
        return length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static ulong ReadNumber(byte[] bytes, ref int at)
    {
        var number = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = bytes[at++];
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return number;
        }
    }
}
