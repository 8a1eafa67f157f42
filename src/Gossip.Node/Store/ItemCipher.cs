using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Gossip.Node.Sealing;

namespace Gossip.Node.Store;

/// <summary>Encrypts the records of stored queue items, and hashes their ids. Not thread-safe.</summary>
sealed class ItemCipher(byte[] key) : IDisposable
{
    readonly AesGcm cipher = new(Derive(key, "gossip item records"u8), SealedBytes.TagLength);
    readonly IncrementalHash hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, Derive(key, "gossip item ids"u8));

    /// <summary>Tells a file of this key from that of another data directory.</summary>
    public long Fingerprint => HashOf("", "");

    public byte[] Encrypt(ReadOnlySpan<byte> record) => SealedBytes.Close(cipher, record);

    public byte[]? TryDecrypt(ReadOnlySpan<byte> encrypted) => SealedBytes.TryOpen(cipher, encrypted);

    /// <summary>48 bits, which SQLite stores in 6 bytes.</summary>
    public long HashOf(string queue, string id)
    {
        Span<byte> digest = stackalloc byte[HMACSHA256.HashSizeInBytes];
        hash.AppendData(Encoding.UTF8.GetBytes($"{queue}\0{id}"));
        hash.GetHashAndReset(digest);
        return BinaryPrimitives.ReadInt64LittleEndian(digest) >> 16;
    }

    public void Dispose()
    {
        cipher.Dispose();
        hash.Dispose();
    }

    static byte[] Derive(byte[] key, ReadOnlySpan<byte> purpose) =>
        HKDF.Expand(HashAlgorithmName.SHA256, key, SealedBytes.KeyLength, purpose.ToArray());
}
