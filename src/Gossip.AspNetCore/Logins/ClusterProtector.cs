using System.Collections.Immutable;
using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection;

namespace Gossip.AspNetCore;

/// <summary>
/// Protects a payload with AES-256-GCM, under a key that derives from the cluster key, the purposes and a random salt. A payload is the
/// marker, the salt, the tag and the ciphertext. Thread-safe.
/// </summary>
/// <param name="local">For the same purposes in the host's own key store. It reads the payloads that it has issued.</param>
sealed class ClusterProtector(GossipNode node, string[] purposes, IDataProtector local) : IDataProtector
{
    const int MarkerLength = 4, SaltLength = 24, TagLength = 16, KeyLength = 32;
    const int TagStart = MarkerLength + SaltLength, HeaderLength = TagStart + TagLength;

    /// <summary>Each key protects one payload, so the nonce can be constant.</summary>
    static readonly byte[] Nonce = new byte[12];

    sealed record Secrets(Keyring Source, ImmutableArray<byte[]> Values);

    Secrets? secrets;

    static ReadOnlySpan<byte> Marker => "gsp1"u8;

    public IDataProtector CreateProtector(string purpose) =>
        new ClusterProtector(node, [.. purposes, purpose], local.CreateProtector(purpose));

    public byte[] Protect(byte[] plaintext)
    {
        ArgumentNullException.ThrowIfNull(plaintext);
        // A host that generates its own key has none until it starts. One that ends with the process would sign users out at a restart.
        if (node.Keyring is { IsOnlyInMemory: true } || GetSecrets() is not [var primary, ..]) return local.Protect(plaintext);
        var payload = new byte[HeaderLength + plaintext.Length];
        Marker.CopyTo(payload);
        RandomNumberGenerator.Fill(payload.AsSpan(MarkerLength, SaltLength));
        using var cipher = CreateCipher(primary, payload);
        cipher.Encrypt(Nonce, plaintext, payload.AsSpan(HeaderLength), payload.AsSpan(TagStart, TagLength));
        return payload;
    }

    public byte[] Unprotect(byte[] protectedData)
    {
        ArgumentNullException.ThrowIfNull(protectedData);
        if (protectedData.Length < HeaderLength || !protectedData.AsSpan().StartsWith(Marker)) return local.Unprotect(protectedData);
        var plaintext = new byte[protectedData.Length - HeaderLength];
        foreach (var secret in GetSecrets())
            try
            {
                using var cipher = CreateCipher(secret, protectedData);
                cipher.Decrypt(Nonce, protectedData.AsSpan(HeaderLength), protectedData.AsSpan(TagStart, TagLength), plaintext);
                return plaintext;
            }
            catch (AuthenticationTagMismatchException)
            {
                // During a rotation, another key of the ring may have protected it.
            }
        throw new CryptographicException("The payload was changed, or protected for another app or purpose, or with a former cluster key.");
    }

    static AesGcm CreateCipher(byte[] secret, byte[] payload)
    {
        Span<byte> key = stackalloc byte[KeyLength];
        HKDF.Expand(HashAlgorithmName.SHA256, secret, key, payload.AsSpan(0, TagStart));
        return new AesGcm(key, TagLength);
    }

    ImmutableArray<byte[]> GetSecrets()
    {
        if (node.Keyring is not { } keyring) return [];
        if (secrets is { } known && known.Source == keyring) return known.Values;
        // The lengths keep two lists of purposes from giving the same text.
        var chain = string.Concat(purposes.Prepend(node.Options.Cluster).Select(purpose => $" {purpose.Length}:{purpose}"));
        var derived = keyring.Derive($"gossip data protection{chain}", KeyLength);
        secrets = new Secrets(keyring, derived);
        return derived;
    }
}
