using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Node.Calls;

/// <summary>Shows that a host of the cluster has set an HTTP header. Thread-safe.</summary>
static class HeaderSignature
{
    static readonly ConditionalWeakTable<Keyring, byte[][]> Derived = [];

    /// <summary>Setting up an HMAC costs several times as much as using it.</summary>
    [ThreadStatic] static (byte[] Key, IncrementalHash Hash)? lastUsed;

    public static string Of(Keyring keyring, string header, string text) => Sign(KeysOf(keyring)[0], header, text);

    public static bool IsValid(Keyring keyring, string header, string text, string? signature)
    {
        if (signature is null) return false;
        foreach (var key in KeysOf(keyring))
            if (CryptographicOperations.FixedTimeEquals(BytesOf(Sign(key, header, text)), BytesOf(signature))) return true;
        return false;
    }

    static byte[][] KeysOf(Keyring keyring) => Derived.GetValue(keyring, static ring => [.. ring.Derive("gossip http header", 32)]);

    static ReadOnlySpan<byte> BytesOf(string text) => MemoryMarshal.AsBytes(text.AsSpan());

    static string Sign(byte[] key, string header, string text)
    {
        if (lastUsed?.Key != key) lastUsed = (key, IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key));
        var hash = lastUsed!.Value.Hash;
        hash.AppendData(Encoding.UTF8.GetBytes($"{header} {text}"));
        return Convert.ToBase64String(hash.GetHashAndReset());
    }
}
