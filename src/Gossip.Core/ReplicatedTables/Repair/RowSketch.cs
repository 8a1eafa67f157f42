using System.Buffers.Binary;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>
/// A kilobyte from which two tables of any size can tell a few differences. Each (uid, hash) pair is XORed into three cells. In the XOR
/// of two sketches the common pairs cancel. A cell with one pair left shows it, and taking that pair out uncovers others.
/// </summary>
/// <remarks>Source: Goodrich, Mitzenmacher, "Invertible Bloom lookup tables", 2011.</remarks>
sealed class RowSketch
{
    /// <summary>45 cells tell about 30 pairs. A stale row makes two, and so does its writer's entry in the context.</summary>
    public const int Bytes = Parts * CellsPerPart * CellBytes;

    /// <summary>A cell is a uid 16, a hash 4 and a checksum 4.</summary>
    const int Parts = 3, CellsPerPart = 15, CellBytes = 24;

    readonly byte[] cells = new byte[Bytes];

    public ReadOnlyMemory<byte> Encoded => cells;

    /// <summary>Adds a pair, or removes it if it is there. The low 32 bits of the hash count.</summary>
    public void Toggle(Uid uid, ulong hash)
    {
        var key = KeyOf(uid, (uint)hash);
        Span<byte> pair = stackalloc byte[CellBytes];
        WireBytes.WriteUid(pair, uid);
        BinaryPrimitives.WriteUInt32LittleEndian(pair[16..], (uint)hash);
        BinaryPrimitives.WriteUInt32LittleEndian(pair[20..], (uint)key);
        for (var part = 0; part < Parts; part++) Xor(Cell(IndexOf(key, part)), pair);
    }

    /// <summary>Toggles all pairs of another sketch.</summary>
    public void Combine(ReadOnlySpan<byte> other) => Xor(cells, other);

    /// <summary>Takes all pairs out and returns their uids. Null if there are too many to tell.</summary>
    public SortedSet<Uid>? Decode()
    {
        var found = new SortedSet<Uid>();
        // Each step empties a cell for good, unless a peer sent cells that no set of pairs makes.
        for (var steps = 0; steps < Parts * CellsPerPart && FindSingle() is var (uid, hash); steps++)
        {
            found.Add(uid);
            Toggle(uid, hash);
        }
        return cells.AsSpan().ContainsAnyExcept((byte)0) ? null : found;
    }

    (Uid Uid, uint Hash)? FindSingle()
    {
        for (var index = 0; index < Parts * CellsPerPart; index++)
        {
            var cell = Cell(index);
            var uid = new Uid(BinaryPrimitives.ReadUInt64LittleEndian(cell), BinaryPrimitives.ReadUInt64LittleEndian(cell[8..]));
            var hash = BinaryPrimitives.ReadUInt32LittleEndian(cell[16..]);
            var key = KeyOf(uid, hash);
            var isSingle = BinaryPrimitives.ReadUInt32LittleEndian(cell[20..]) == (uint)key && IndexOf(key, index / CellsPerPart) == index;
            if (isSingle && cell.ContainsAnyExcept((byte)0)) return (uid, hash);
        }
        return null;
    }

    Span<byte> Cell(int index) => cells.AsSpan(index * CellBytes, CellBytes);

    static ulong KeyOf(Uid uid, uint hash) => StableHash.Mix(StableHash.Mix(uid.Birth.Writer.Value, uid.Birth.Seq), hash);

    static int IndexOf(ulong key, int part) => part * CellsPerPart + (int)(StableHash.Mix(key, (ulong)part) % CellsPerPart);

    static void Xor(Span<byte> into, ReadOnlySpan<byte> other)
    {
        for (var at = 0; at < into.Length; at += sizeof(ulong))
        {
            var value = BinaryPrimitives.ReadUInt64LittleEndian(into[at..]) ^ BinaryPrimitives.ReadUInt64LittleEndian(other[at..]);
            BinaryPrimitives.WriteUInt64LittleEndian(into[at..], value);
        }
    }
}
