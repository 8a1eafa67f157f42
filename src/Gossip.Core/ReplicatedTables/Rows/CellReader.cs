using System.Text;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>
/// Reads a row's cells in place. Every node has the rows of every pod in memory, so their cells are packed bytes, and become objects
/// only on request.
/// </summary>
/// <remarks>
/// The first byte is the row's kind. Then each cell has its writer and sequence number, both XORed with the birth's, its stamp, XORed
/// with the previous cell's, its generation, and the lengths of its name and value. These six are varints. The name and value follow.
/// </remarks>
struct CellReader
{
    const int MaxHeadBytes = 3 * 10 + 3 * 5;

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
        Dot = new Dot(new WriterId(birth.Writer.Value ^ ReadNumber()), birth.Seq ^ ReadNumber());
        Stamp = new Stamp(Stamp.Value ^ ReadNumber());
        Generation = (uint)ReadNumber();
        nameLength = (int)ReadNumber();
        valueLength = (int)ReadNumber();
        end += nameLength + valueLength;
        return true;
    }

    internal static byte[] Pack(RowKind kind, Dot birth, ReadOnlySpan<Cell> cells)
    {
        Span<byte> head = stackalloc byte[MaxHeadBytes];
        var length = 1;
        for (var i = 0; i < cells.Length; i++)
            length += WriteHead(head, birth, cells, i) + Encoding.UTF8.GetByteCount(cells[i].Field) + cells[i].Value.Length;

        var bytes = new byte[length];
        bytes[0] = (byte)kind;
        for (int i = 0, at = 1; i < cells.Length; i++)
        {
            at += WriteHead(bytes.AsSpan(at), birth, cells, i);
            at += Encoding.UTF8.GetBytes(cells[i].Field, bytes.AsSpan(at));
            cells[i].Value.Span.CopyTo(bytes.AsSpan(at));
            at += cells[i].Value.Length;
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
    static int WriteHead(Span<byte> into, Dot birth, ReadOnlySpan<Cell> cells, int index)
    {
        ref readonly var cell = ref cells[index];
        var previousStamp = index == 0 ? 0 : cells[index - 1].Stamp.Value;
        ReadOnlySpan<ulong> numbers =
        [
            birth.Writer.Value ^ cell.Dot.Writer.Value, birth.Seq ^ cell.Dot.Seq, previousStamp ^ cell.Stamp.Value,
            cell.Generation, (ulong)Encoding.UTF8.GetByteCount(cell.Field), (ulong)cell.Value.Length,
        ];
        var length = 0;
        foreach (var number in numbers)
        {
            var rest = number;
            for (; rest >= 0x80; rest >>= 7) into[length++] = (byte)(rest | 0x80);
            into[length++] = (byte)rest;
        }
        return length;
    }

    ulong ReadNumber()
    {
        var number = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = bytes[end++];
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return number;
        }
    }
}
