using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;
using System.Runtime.CompilerServices;
using Gossip.Node.Streams;

namespace Gossip.Kubernetes.Metrics;

/// <summary>
/// Writes gzip for text in which each line resembles one just before it. zlib's fastest level hashes every position to find that out,
/// which alone takes most of the time that a scrape may cost. This looks in two places only: the same column of the previous line,
/// and the same distance from the end of the last line that ended alike. Any bytes are encoded correctly.
/// </summary>
/// <remarks>One deflate block with the fixed Huffman codes (RFC 1951, 3.2.6), in the frame of RFC 1952.</remarks>
sealed class LineGzipStream : OutputStream
{
    /// <summary>Matches stay within a slice, so none is further back than deflate's window.</summary>
    const int Slice = 32 << 10;

    const int SendAt = 40 << 10, Word = sizeof(ulong), MinMatch = 3, MaxMatch = 258, EndOfBlock = 256;

    static readonly uint[] DistanceCodes = [.. Enumerable.Range(0, 30).Select(symbol => Reverse(symbol, 5))];
    static readonly (uint Code, int Bits)[] LengthCodes = [.. Enumerable.Range(MinMatch, MaxMatch - MinMatch + 1).Select(LengthCode)];

    readonly Stream output;
    readonly Crc32 checksum = new();
    readonly int[] lineEnds = new int[64]; // by a hash of the line's last 16 bytes
    readonly byte[] packed = new byte[SendAt + Slice / 8 * 9 + 4 * Word]; // a byte takes 9 bits at most
    int length, pendingBits;
    ulong pending;
    uint total;

    public LineGzipStream(Stream output)
    {
        this.output = output;
        ReadOnlySpan<byte> header = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0xFF];
        header.CopyTo(packed);
        length = header.Length;
        Put(0b011, 3); // the last block, with fixed codes
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (var at = 0; at < buffer.Length; at += Slice)
        {
            Compress(buffer.Span[at..Math.Min(buffer.Length, at + Slice)]);
            if (length >= SendAt) await SendAsync(cancellationToken);
        }
    }

    /// <summary>Without this the stream is truncated, as every reader notices.</summary>
    public async Task CompleteAsync(CancellationToken cancel)
    {
        var (code, bits) = Symbol(EndOfBlock);
        Put(code, bits);
        Put(0, -pendingBits & 7);
        Put(checksum.GetCurrentHashAsUInt32(), 32);
        Put(total, 32);
        await SendAsync(cancel);
    }

    async Task SendAsync(CancellationToken cancel)
    {
        await output.WriteAsync(packed.AsMemory(0, length), cancel);
        length = 0;
    }

    void Compress(ReadOnlySpan<byte> text)
    {
        checksum.Append(text);
        total += (uint)text.Length;
        Array.Clear(lineEnds);
        for (int previous = 0, start = 0, end; start < text.Length; (previous, start) = (start, end))
        {
            end = text[start..].IndexOf((byte)'\n') is >= 0 and var found ? start + found + 1 : text.Length;
            var alike = start;
            if (end - start >= 2 * Word)
            {
                ref var known = ref lineEnds[(3 * WordAt(text, end - 2 * Word) + WordAt(text, end - Word)) * 0x9E3779B97F4A7C15 >> 58];
                (alike, known) = (known > 0 ? known : start, end);
            }
            if (start == 0) PutLiterals(text, 0, end);
            else CompressLine(text[..end], start, start - previous, end - alike);
        }
    }

    /// <param name="text">Ends with the line.</param>
    void CompressLine(ReadOnlySpan<byte> text, int start, int byColumn, int byEnd)
    {
        var written = start;
        for (var at = start; at + Word <= text.Length;)
        {
            var word = WordAt(text, at);
            var distance = word == WordAt(text, at - byColumn) ? byColumn : at >= byEnd && word == WordAt(text, at - byEnd) ? byEnd : 0;
            if (distance == 0)
            {
                at += Word;
                continue;
            }
            var end = at + text[at..].CommonPrefixLength(text[(at - distance)..]);
            while (at > written && at > distance && text[at - 1] == text[at - 1 - distance]) at--;
            if (at > written) PutLiterals(text, written, at);
            written = Math.Min(end, at + MaxMatch);
            PutMatch(written - at, distance);
            at = written;
        }
        PutLiterals(text, written, text.Length);
    }

    /// <summary>The code of an ASCII byte is 48 more than the byte, mirrored, so seven are made at once.</summary>
    void PutLiterals(ReadOnlySpan<byte> text, int at, int end)
    {
        const ulong Each = 0x0101_0101_0101_0101;
        while (at < end)
        {
            if (at + Word > text.Length || WordAt(text, at) is var word && (word & 0x80 * Each) != 0)
            {
                var (code, bits) = Symbol(text[at++]);
                Put(code, bits);
                continue;
            }
            word += 48 * Each;
            word = (word & 0x55 * Each) << 1 | word >> 1 & 0x55 * Each;
            word = (word & 0x33 * Each) << 2 | word >> 2 & 0x33 * Each;
            word = (word & 0x0F * Each) << 4 | word >> 4 & 0x0F * Each;
            var count = Math.Min(end - at, Word - 1);
            Put(word & (1UL << 8 * count) - 1, 8 * count);
            at += count;
        }
    }

    void PutMatch(int count, int distance)
    {
        var (code, bits) = LengthCodes[count - MinMatch];
        var extra = Math.Max(0, BitOperations.Log2((uint)distance - 1) - 1);
        var symbol = DistanceCodes[2 * extra + (distance - 1 >> extra)];
        Put(code | (ulong)(symbol | (uint)(distance - 1 & (1 << extra) - 1) << 5) << bits, bits + 5 + extra);
    }

    /// <summary>At most 56 bits. It always stores a whole word, of which the next call overwrites the incomplete bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    void Put(ulong code, int bits)
    {
        var (word, count) = (pending | code << pendingBits, pendingBits + bits);
        BinaryPrimitives.WriteUInt64LittleEndian(packed.AsSpan(length), word);
        (length, pending, pendingBits) = (length + (count >> 3), word >> (count & ~7), count & 7);
    }

    static ulong WordAt(ReadOnlySpan<byte> text, int at) => BinaryPrimitives.ReadUInt64LittleEndian(text.Slice(at, Word));

    static (uint Code, int Bits) LengthCode(int count)
    {
        if (count == MaxMatch) return Symbol(285);
        var extra = Math.Max(0, BitOperations.Log2((uint)count - MinMatch) - 2);
        var (code, bits) = Symbol(257 + 4 * extra + (count - MinMatch >> extra));
        return (code | (uint)(count - MinMatch & (1 << extra) - 1) << bits, bits + extra);
    }

    static (uint Code, int Bits) Symbol(int value) => value switch
    {
        < 144 => (Reverse(0b00110000 + value, 8), 8),
        < 256 => (Reverse(0b110010000 + value - 144, 9), 9),
        < 280 => (Reverse(value - 256, 7), 7),
        _ => (Reverse(0b11000000 + value - 280, 8), 8),
    };

    /// <summary>Huffman codes are sent from their highest bit, and all else from the lowest.</summary>
    static uint Reverse(int code, int bits)
    {
        code = (code & 0x5555) << 1 | code >> 1 & 0x5555;
        code = (code & 0x3333) << 2 | code >> 2 & 0x3333;
        code = (code & 0x0F0F) << 4 | code >> 4 & 0x0F0F;
        return (uint)((code & 0xFF) << 8 | code >> 8) >> 16 - bits;
    }
}
