using System.Buffers.Binary;
using System.Globalization;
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

    /// <summary>
    /// About 48 bits, which SQLite stores in 6 bytes. A number at the end of the id is added instead of hashed. Consecutive ids, such as
    /// the generated ones, then share the pages of the index, and a batch rewrites a few of them instead of one for each item.
    /// </summary>
    public long HashOf(string queue, string id)
    {
        const int MaxDigits = 9;
        var stem = Math.Max(id.AsSpan().LastIndexOfAnyExceptInRange('0', '9') + 1, id.Length - MaxDigits);
        var number = stem == id.Length ? 0 : int.Parse(id.AsSpan(stem), CultureInfo.InvariantCulture);
        Span<byte> digest = stackalloc byte[HMACSHA256.HashSizeInBytes];
        hash.AppendData(Encoding.UTF8.GetBytes($"{queue}\0{id.AsSpan(0, stem)}\0{id.Length}"));
        hash.GetHashAndReset(digest);
        return (BinaryPrimitives.ReadInt64LittleEndian(digest) >> 16) + number;
    }

    public void Dispose()
    {
        cipher.Dispose();
        hash.Dispose();
    }

    static byte[] Derive(byte[] key, ReadOnlySpan<byte> purpose) =>
        HKDF.Expand(HashAlgorithmName.SHA256, key, SealedBytes.KeyLength, purpose.ToArray());
}
