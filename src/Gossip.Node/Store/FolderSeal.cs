using System.Security.Cryptography;
using Gossip.Core.Ports;
using Gossip.Node.Sealing;

namespace Gossip.Node.Store;

/// <summary>
/// Seals what a data folder holds, so that whoever finds the disk reads no Secret. Its key is random and lies beside the data, sealed
/// itself under the cluster's: a new key of the cluster seals this one file anew, and not all the data. Thread-safe.
/// </summary>
/// <remarks>
/// AES-256-GCM with random nonces of 96 bits, one folder a key: after 10^9 records the chance that one came twice is 10^18 / 2^97, 1 in
/// 10^11.
/// </remarks>
sealed class FolderSeal : IDisposable
{
    const string FileName = "seal", Purpose = "gossip data folder";
    const int KeyLength = SealedBytes.KeyLength, TagLength = SealedBytes.TagLength;

    readonly string path;
    readonly byte[] key;
    readonly AesGcm cipher;

    FolderSeal(string path, byte[] key) => (this.path, this.key, cipher) = (path, key, new AesGcm(key, TagLength));

    public static string PathIn(string folder) => Path.Combine(folder, FileName);

    /// <summary>That of a folder; made when it has none.</summary>
    /// <exception cref="StoreFault">No key of the ring opens it.</exception>
    public static FolderSeal Open(string folder, Keyring keyring)
    {
        if (Find(folder, keyring) is { } known)
        {
            known.Use(keyring);
            return known;
        }
        var made = new FolderSeal(PathIn(folder), RandomNumberGenerator.GetBytes(KeyLength));
        made.Use(keyring);
        return made;
    }

    /// <summary>That of a folder; null when it has none. Changes nothing.</summary>
    /// <exception cref="StoreFault">No key of the ring opens it, or there is no ring.</exception>
    public static FolderSeal? Find(string folder, Keyring? keyring)
    {
        var path = PathIn(folder);
        if (!File.Exists(path)) return null;
        if (keyring is null) throw new StoreFault($"the data directory {folder} is encrypted. Pass the cluster key with --key-file");
        if (SealedBytes.TryOpen(keyring, Purpose, File.ReadAllBytes(path)) is { Length: KeyLength } key) return new FolderSeal(path, key);
        throw new StoreFault($"the data directory {folder} is encrypted with another cluster key. If the key was rotated while the node "
            + "was down, add the old key after the new one in the key file, separated by a comma, and start again");
    }

    /// <summary>Whether a key of the ring opens a folder that is sealed. Changes nothing.</summary>
    public static bool Opens(string folder, Keyring keyring) =>
        SealedBytes.TryOpen(keyring, Purpose, File.ReadAllBytes(PathIn(folder))) is not null;

    /// <summary>From now on the folder opens with the primary key of this ring.</summary>
    public void Use(Keyring keyring)
    {
        using var outer = new AesGcm(keyring.Derive(Purpose, KeyLength)[0], TagLength);
        if (File.Exists(path) && SealedBytes.TryOpen(outer, File.ReadAllBytes(path)) is not null) return;
        Durable.Replace(path, SealedBytes.Close(outer, key), []);
    }

    public byte[] Close(ReadOnlySpan<byte> text) => SealedBytes.Close(cipher, text);

    /// <inheritdoc cref="SealedBytes.Close(AesGcm, ReadOnlySpan{byte}, Span{byte})"/>
    public void Close(ReadOnlySpan<byte> text, Span<byte> closed) => SealedBytes.Close(cipher, text, closed);

    /// <summary>A key for other files of the directory. It stays the same when the cluster key is rotated.</summary>
    public byte[] Derive(ReadOnlySpan<byte> purpose) => HKDF.Expand(HashAlgorithmName.SHA256, key, KeyLength, purpose.ToArray());

    /// <summary>Opens all that was sealed; what was written in the clear by an earlier build stays as it is.</summary>
    public StoreContents Open(StoreContents contents)
    {
        var damage = contents.Damage.ToList();
        return contents with
        {
            Snapshot = contents.Snapshot is { } whole ? (ReadOnlyMemory<byte>?)Read(whole) : null, // else an empty one
            Records = [.. contents.Records.Select(Read)],
            Damage = damage,
        };

        ReadOnlyMemory<byte> Read(ReadOnlyMemory<byte> record)
        {
            if (!record.Span.StartsWith(SealedBytes.Mark)) return record;
            if (SealedBytes.TryOpen(cipher, record.Span) is { } text) return text;
            damage.Add("a record is encrypted with the key of another data directory");
            return default;
        }
    }

    public void Dispose() => cipher.Dispose();
}
