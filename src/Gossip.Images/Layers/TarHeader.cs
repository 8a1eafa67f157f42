using System.Text;

namespace Gossip.Images.Layers;

/// <summary>The fields of a header block in the V7, ustar, star and GNU formats.</summary>
readonly ref struct TarHeader(ReadOnlySpan<byte> block)
{
    public const int Bytes = 512;

    readonly ReadOnlySpan<byte> block = block;

    public char Type => (char)block[156];
    public long Mode => Number(block.Slice(100, 8));
    public long User => Number(block.Slice(108, 8));
    public long Group => Number(block.Slice(116, 8));
    public long Size => Number(block.Slice(124, 12));
    public long Modified => Number(block.Slice(136, 12));
    public string LinkTarget => Text(block.Slice(157, 100));
    public long Major => Number(block.Slice(329, 8));
    public long Minor => Number(block.Slice(337, 8));

    public bool IsGnu => block[257..].StartsWith("ustar  \0"u8);

    /// <summary>Four extents, and a byte that says whether a block with more follows.</summary>
    public ReadOnlySpan<byte> GnuSparseMap => block[386..483];
    public long GnuSparseSize => Number(block.Slice(483, 12));

    public string Name
    {
        get
        {
            var prefix = block[257..].StartsWith("ustar\0"u8) ? Text(block.Slice(345, block.EndsWith("tar\0"u8) ? 131 : 155)) : "";
            return prefix.Length == 0 ? Text(block[..100]) : $"{prefix}/{Text(block[..100])}";
        }
    }

    /// <summary>The sum counts its own field as spaces. Some old programs summed signed bytes.</summary>
    public bool HasValidChecksum
    {
        get
        {
            var (unsigned, signed) = (0, 0);
            for (var i = 0; i < Bytes; i++)
            {
                var value = i is >= 148 and < 156 ? (byte)' ' : block[i];
                (unsigned, signed) = (unsigned + value, signed + (sbyte)value);
            }
            return Octal(block.Slice(148, 8)) is { } sum && (sum == unsigned || sum == signed);
        }
    }

    public static string Text(ReadOnlySpan<byte> field) => Encoding.Latin1.GetString(UpToNul(field));

    /// <summary>Octal, or with the first bit set, binary in two's complement.</summary>
    public static long Number(ReadOnlySpan<byte> field)
    {
        if (field[0] < 0x80) return Octal(field) ?? throw new InvalidDataException("a tar header has a malformed number");
        Int128 value = (sbyte)(field[0] << 1) >> 1;
        foreach (var next in field[1..]) value = (value << 8) | next;
        if (value < long.MinValue || value > long.MaxValue) throw new InvalidDataException("a tar header has a number out of range");
        return (long)value;
    }

    static long? Octal(ReadOnlySpan<byte> field)
    {
        var value = 0L;
        foreach (var digit in UpToNul(field.Trim(" \0"u8)))
        {
            if (digit is < (byte)'0' or > (byte)'7') return null;
            value = value * 8 + (digit - '0');
        }
        return value;
    }

    static ReadOnlySpan<byte> UpToNul(ReadOnlySpan<byte> field) => field.IndexOf((byte)0) is >= 0 and var end ? field[..end] : field;
}
