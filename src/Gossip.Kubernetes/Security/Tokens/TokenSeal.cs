using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>
/// Signs tokens and checks them with a secret that follows from the cluster's key: JSON Web Tokens (RFC 7519) with HMAC-SHA256. Whoever
/// checks them has the key and nobody else needs to, so there is one algorithm and one header, and no choice for a forger.
/// </summary>
/// <param name="secrets">The primary key's, which signs, first.</param>
sealed class TokenSeal(IReadOnlyList<byte[]> secrets)
{
    const string Purpose = "gossip service account tokens";

    /// <summary>Of a token, in letters: many times one with long names.</summary>
    const int Longest = 8192;

    static readonly string Header = Base64Url.EncodeToString("""{"alg":"HS256","typ":"JWT"}"""u8);

    public static TokenSeal Of(Keyring keyring, string purpose = Purpose) => new(keyring.Derive(purpose, 32));

    /// <summary>The same for the same token and key.</summary>
    public string Sign(AccountToken token) => SignClaims(token.ToJson());

    public string SignClaims(byte[] json)
    {
        var text = $"{Header}.{Base64Url.EncodeToString(json)}";
        return $"{text}.{Base64Url.EncodeToString(HMACSHA256.HashData(secrets[0], Encoding.ASCII.GetBytes(text)))}";
    }

    /// <summary>Null when nobody with the key signed it.</summary>
    public AccountToken? Open(string token) => OpenClaims(token) is { } json ? AccountToken.Read(json) : null;

    /// <inheritdoc cref="Open"/>
    public byte[]? OpenClaims(string token)
    {
        var end = token.LastIndexOf('.');
        if (token.Length > Longest || end <= Header.Length + 1) return null;
        if (!token.StartsWith(Header, StringComparison.Ordinal) || token[Header.Length] != '.') return null;
        Span<byte> told = stackalloc byte[HMACSHA256.HashSizeInBytes + 3], right = stackalloc byte[HMACSHA256.HashSizeInBytes];
        if (!Base64Url.IsValid(token.AsSpan(end + 1), out var length) || length != right.Length
            || !Base64Url.TryDecodeFromChars(token.AsSpan(end + 1), told, out _)) return null;
        var text = Encoding.ASCII.GetBytes(token, 0, end);
        foreach (var secret in secrets)
        {
            HMACSHA256.HashData(secret, text, right);
            if (CryptographicOperations.FixedTimeEquals(told[..right.Length], right))
                return Base64Url.DecodeFromChars(token.AsSpan(Header.Length + 1, end - Header.Length - 1));
        }
        return null;
    }
}
