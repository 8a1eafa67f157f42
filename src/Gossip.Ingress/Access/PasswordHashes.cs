using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Org.BouncyCastle.Crypto.Generators;

namespace Gossip.Ingress.Access;

/// <summary>Checks passwords against the hashes that <c>htpasswd</c> writes.</summary>
[SuppressMessage("Security", "CA5350", Justification = "The file's author chose the hash.")]
[SuppressMessage("Security", "CA5351", Justification = "The file's author chose the hash.")]
static class PasswordHashes
{
    public const string Supported = "bcrypt with a cost of at most 14, apr1 or SHA-1";

    const string Alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    /// <summary>Anyone can make the node compute a hash, and a bcrypt cost of 14 takes about a second.</summary>
    public static bool IsSupported(string hash) => hash.Split('$') switch
    {
        ["", "2a" or "2b" or "2y", var cost, { Length: 53 }] => int.TryParse(cost, out var rounds) && rounds is >= 4 and <= 14,
        ["", "apr1" or "1", { Length: <= 8 }, _] => true,
        _ => hash.StartsWith("{SHA}", StringComparison.Ordinal) || hash.StartsWith("{PLAIN}", StringComparison.Ordinal),
    };

    /// <param name="hash">One that <see cref="IsSupported"/>.</param>
    public static bool Matches(string hash, byte[] password)
    {
        if (hash.StartsWith("$2", StringComparison.Ordinal)) return MatchesBcrypt(hash, password);
        var computed = hash.StartsWith("{SHA}", StringComparison.Ordinal) ? $"{{SHA}}{Convert.ToBase64String(SHA1.HashData(password))}"
            : hash.Split('$') is ["", var variant, var salt, _] ? Md5Crypt($"${variant}$", salt, password)
            : $"{{PLAIN}}{Encoding.UTF8.GetString(password)}";
        return CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(computed), Encoding.UTF8.GetBytes(hash));
    }

    static bool MatchesBcrypt(string hash, byte[] password)
    {
        try
        {
            return OpenBsdBCrypt.CheckPassword(hash, Encoding.UTF8.GetChars(password));
        }
        catch (Exception malformed) when (malformed is ArgumentException or Org.BouncyCastle.Crypto.DataLengthException)
        {
            return false;
        }
    }

    /// <summary>Kamp's MD5 crypt. Apache's variant differs only in its prefix.</summary>
    static string Md5Crypt(string prefix, string saltText, byte[] password)
    {
        var salt = Encoding.UTF8.GetBytes(saltText);
        var mixed = MD5.HashData([.. password, .. salt, .. password]);
        List<byte> input = [.. password, .. Encoding.ASCII.GetBytes(prefix), .. salt, .. password.Select((_, i) => mixed[i % 16])];
        for (var bits = password.Length; bits > 0; bits >>= 1) input.Add(bits % 2 == 1 ? (byte)0 : password[0]);
        var digest = MD5.HashData([.. input]);
        for (var round = 0; round < 1000; round++)
        {
            var (first, last) = round % 2 == 1 ? (password, digest) : (digest, password);
            digest = MD5.HashData([.. first, .. round % 3 > 0 ? salt : [], .. round % 7 > 0 ? password : [], .. last]);
        }
        var text = new StringBuilder($"{prefix}{saltText}$");
        foreach (var group in (int[][])[[0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5], [11]])
        {
            var value = group.Aggregate(0, (sum, place) => (sum << 8) | digest[place]);
            for (var letters = 0; letters <= group.Length; letters++, value >>= 6) text.Append(Alphabet[value & 63]);
        }
        return text.ToString();
    }
}
