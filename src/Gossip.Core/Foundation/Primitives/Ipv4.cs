using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace Gossip.Core.Primitives;

/// <summary>An IPv4 address as a number: 127.0.0.1 is 0x7F000001. It sorts as people write it.</summary>
readonly record struct Ipv4(uint Value) : IComparable<Ipv4>
{
    /// <summary>Null for what is not four numbers from 0 to 255 with dots between.</summary>
    public static Ipv4? TryParse(ReadOnlySpan<char> text)
    {
        // The system also reads "1" and "0x7f.1" as addresses.
        if (text.Count('.') != 3 || text.ContainsAnyExcept("0123456789.") || !IPAddress.TryParse(text, out var read)) return null;
        Span<byte> bytes = stackalloc byte[4];
        return read.TryWriteBytes(bytes, out _) ? new Ipv4(BinaryPrimitives.ReadUInt32BigEndian(bytes)) : null;
    }

    /// <inheritdoc/>
    public int CompareTo(Ipv4 other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Value >> 24}.{Value >> 16 & 255}.{Value >> 8 & 255}.{Value & 255}");
}

/// <summary>The addresses that share their first bits, as <c>10.96.0.0/16</c>.</summary>
/// <param name="First">The lowest of them.</param>
/// <param name="Bits">How many bits they share, from 0 to 32.</param>
readonly record struct Ipv4Range(Ipv4 First, int Bits) : IComparable<Ipv4Range>
{
    /// <summary>The one of so many bits that has the address.</summary>
    public static Ipv4Range Around(Ipv4 address, int bits) => new(new Ipv4(address.Value & (uint)(0xFFFF_FFFFUL << (32 - bits))), bits);

    /// <summary>How many addresses there are.</summary>
    public long Size => 1L << (32 - Bits);

    /// <summary>The address at a place from 0 to <see cref="Size"/> - 1.</summary>
    public Ipv4 this[long index] => new(First.Value + (uint)index);

    /// <summary>Whether the address is one of them.</summary>
    public bool Contains(Ipv4 address) => address.Value - First.Value < Size;

    /// <summary>Whether the two have an address in common.</summary>
    public bool Overlaps(Ipv4Range other) => Contains(other.First) || other.Contains(First);

    /// <summary>Null for what is not an address and a number of bits, with zeros in the other bits.</summary>
    public static Ipv4Range? TryParse(ReadOnlySpan<char> text)
    {
        var slash = text.IndexOf('/');
        if (slash < 0 || Ipv4.TryParse(text[..slash]) is not { } first) return null;
        if (!int.TryParse(text[(slash + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var bits) || bits > 32) return null;
        var range = new Ipv4Range(first, bits);
        return first.Value % range.Size == 0 ? range : null;
    }

    /// <inheritdoc/>
    public int CompareTo(Ipv4Range other) => First != other.First ? First.CompareTo(other.First) : Bits.CompareTo(other.Bits);

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{First}/{Bits}");
}
