using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Volumes.Storage;

/// <summary>
/// Finds the chunks in which two images differ. The hash is GMAC, which is several times faster than SHA-256. Both sides use one random
/// key for one comparison, and no pod sees it or the hashes, so nobody can prepare a collision.
/// </summary>
sealed class ChunkHasher : IDisposable
{
    /// <summary>The unit in which QEMU copies.</summary>
    public const int ChunkBytes = 64 << 10;

    const int KeyBytes = 16, TagBytes = 16;

    readonly AesGcm gmac;
    readonly byte[] chunk = new byte[ChunkBytes];

    public ChunkHasher(byte[] key)
    {
        gmac = new AesGcm(key, TagBytes);
        OfZeros = Hash(chunk);
    }

    /// <summary>Also of a hole, and of a chunk past the end.</summary>
    public UInt128 OfZeros { get; }

    public static byte[] NewKey() => RandomNumberGenerator.GetBytes(KeyBytes);

    public static long CountIn(long bytes) => (bytes + ChunkBytes - 1) / ChunkBytes;

    /// <summary>Fills <paramref name="hashes"/> from chunk number <paramref name="first"/> on. Holes are not read.</summary>
    public void Hash(SafeFileHandle image, long first, Span<UInt128> hashes)
    {
        var data = -1L;
        for (var i = 0; i < hashes.Length; i++)
        {
            var offset = (first + i) * ChunkBytes;
            if (data < offset) data = FileCalls.NextData(image, offset);
            hashes[i] = data >= offset + ChunkBytes ? OfZeros : Hash(Read(image, offset));
        }
    }

    public UInt128 Hash(ReadOnlySpan<byte> bytes)
    {
        Span<byte> nonce = stackalloc byte[12];
        Span<byte> tag = stackalloc byte[TagBytes];
        gmac.Encrypt(nonce, [], [], tag, bytes);
        return MemoryMarshal.Read<UInt128>(tag);
    }

    public void Dispose() => gmac.Dispose();

    byte[] Read(SafeFileHandle image, long offset)
    {
        var filled = 0;
        while (filled < ChunkBytes && RandomAccess.Read(image, chunk.AsSpan(filled), offset + filled) is > 0 and var read) filled += read;
        chunk.AsSpan(filled).Clear();
        return chunk;
    }
}
