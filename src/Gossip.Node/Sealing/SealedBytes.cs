using System.Security.Cryptography;

namespace Gossip.Node.Sealing;

/// <summary>Bytes at rest under AES-256-GCM with a random nonce: a mark, the nonce, the tag and the text.</summary>
static class SealedBytes
{
    public const int KeyLength = 32, TagLength = 16, HeadLength = 4 + NonceLength + TagLength;
    const int NonceLength = 12;

    /// <summary>A call to the system's generator costs more than encrypting a small record.</summary>
    const int NoncesPerDraw = 64;

    [ThreadStatic] static byte[]? nonces;
    [ThreadStatic] static int unusedNonces;

    /// <summary>What sealed bytes begin with.</summary>
    public static ReadOnlySpan<byte> Mark => "GSR1"u8;

    /// <summary>Seals under what follows from the ring's primary key for a purpose.</summary>
    public static byte[] Close(Keyring keyring, string purpose, ReadOnlySpan<byte> text)
    {
        using var cipher = new AesGcm(keyring.Derive(purpose, KeyLength)[0], TagLength);
        return Close(cipher, text);
    }

    /// <summary>Null when no key of the ring opens them.</summary>
    public static byte[]? TryOpen(Keyring keyring, string purpose, ReadOnlySpan<byte> closed)
    {
        foreach (var key in keyring.Derive(purpose, KeyLength))
        {
            using var cipher = new AesGcm(key, TagLength);
            if (TryOpen(cipher, closed) is { } text) return text;
        }
        return null;
    }

    public static byte[] Close(AesGcm cipher, ReadOnlySpan<byte> text)
    {
        var closed = new byte[HeadLength + text.Length];
        Close(cipher, text, closed);
        return closed;
    }

    /// <param name="closed">Exactly <see cref="HeadLength"/> bytes longer than the text.</param>
    public static void Close(AesGcm cipher, ReadOnlySpan<byte> text, Span<byte> closed)
    {
        Mark.CopyTo(closed);
        var nonce = closed.Slice(Mark.Length, NonceLength);
        if (unusedNonces == 0) RandomNumberGenerator.Fill(nonces ??= new byte[NonceLength * NoncesPerDraw]);
        unusedNonces = (unusedNonces + NoncesPerDraw - 1) % NoncesPerDraw;
        nonces.AsSpan(unusedNonces * NonceLength, NonceLength).CopyTo(nonce);
        cipher.Encrypt(nonce, text, closed[HeadLength..], closed.Slice(Mark.Length + NonceLength, TagLength));
    }

    public static byte[]? TryOpen(AesGcm cipher, ReadOnlySpan<byte> closed)
    {
        if (closed.Length < HeadLength || !closed.StartsWith(Mark)) return null;
        var text = new byte[closed.Length - HeadLength];
        try
        {
            cipher.Decrypt(
                closed.Slice(Mark.Length, NonceLength), closed[HeadLength..], closed.Slice(Mark.Length + NonceLength, TagLength), text);
            return text;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }
}
