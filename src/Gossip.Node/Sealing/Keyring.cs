using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gossip.Node.Sealing;

namespace Gossip;

/// <summary>
/// The secrets of a cluster: the primary key seals, every key opens. To rotate without a pause: give all nodes the
/// new key as accepted, then make it primary everywhere, then take the old one out. Immutable.
/// </summary>
/// <remarks>
/// As text: keys of 32 bytes in base64, the primary first, separated by commas or line breaks. <see cref="ToString"/> never shows them.
/// </remarks>
public sealed class Keyring
{
    /// <summary>One to stay, and room for two rotations at once.</summary>
    public const int MostKeys = 4;

    const string Remedy = "Create one with `gossip keygen`, and use it on every node";

    static readonly char[] Separators = [',', '\n', '\r'];

    Keyring(ImmutableArray<ClusterKey> keys) => Keys = keys;

    internal ImmutableArray<ClusterKey> Keys { get; }
    internal ClusterKey Primary => Keys[0];

    /// <summary>What names each key without telling it, the primary's first.</summary>
    internal ImmutableArray<string> Ids => [.. Keys.Select(key => key.Id.ToString("x8", CultureInfo.InvariantCulture))];

    /// <summary>This ring, and then the keys of another that it has not.</summary>
    internal Keyring Then(Keyring others) => new([.. Keys, .. others.Keys.Where(other => Keys.All(key => key.Id != other.Id))]);

    /// <summary>This ring without the keys of another; null when none is left.</summary>
    internal Keyring? Without(Keyring others)
    {
        ImmutableArray<ClusterKey> left = [.. Keys.Where(key => others.Keys.All(other => other.Id != key.Id))];
        return left.IsEmpty ? null : new Keyring(left);
    }

    /// <summary>It was generated here and never revealed, so it ends with this process.</summary>
    internal bool IsOnlyInMemory { get; private set; }

    /// <summary>A ring of one fresh key. Unless the app reveals it before the start, its hosts' data is temporary.</summary>
    public static Keyring Generate() => new([new ClusterKey(RandomNumberGenerator.GetBytes(ClusterKey.Length))]) { IsOnlyInMemory = true };

    /// <exception cref="FormatException">Says which key is wrong, and how; never shows it.</exception>
    public static Keyring Parse(string text) => TryParse(text, out var keyring, out var error) ? keyring : throw new FormatException(error);

    /// <summary>Reads the text form; <paramref name="error"/> says which key is wrong, and how.</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out Keyring? keyring, [NotNullWhen(false)] out string? error)
    {
        keyring = null;
        error = null;
        var parts = (text ?? "").Split(Separators, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0) error = $"keyring: missing or empty; it needs at least one key. {Remedy}";
        else if (parts.Length > MostKeys) error = $"keyring: {parts.Length} keys; at most {MostKeys} are accepted";
        var keys = ImmutableArray.CreateBuilder<ClusterKey>();
        for (var i = 0; i < parts.Length && error is null; i++)
        {
            var bytes = new byte[ClusterKey.Length + 3];
            if (parts[i].Length > 64 || !Convert.TryFromBase64String(parts[i], bytes, out var length))
                error = $"keyring: key {i + 1} is not 32 bytes in base64. {Remedy}";
            else if (length != ClusterKey.Length)
                error = $"keyring: key {i + 1} has {length} bytes; it needs {ClusterKey.Length}. {Remedy}";
            else
            {
                var key = new ClusterKey(bytes[..length]);
                if (keys.Any(other => other.Id == key.Id)) error = $"keyring: key {i + 1} appears twice";
                keys.Add(key);
            }
        }
        if (error is not null) return false;
        keyring = new Keyring(keys.ToImmutable());
        return true;
    }

    /// <summary>The text form, secrets included: for the file or variable that hands it to a node.</summary>
    public string Reveal()
    {
        IsOnlyInMemory = false;
        return string.Join(',', Keys.Select(key => Convert.ToBase64String(key.Bytes.Span)));
    }

    /// <summary>
    /// A secret for another purpose that follows from each key, the primary's first. It tells nothing about the key (HKDF, RFC 5869).
    /// </summary>
    /// <param name="purpose">Names what it is for; two purposes have nothing in common.</param>
    /// <param name="length">In bytes.</param>
    internal ImmutableArray<byte[]> Derive(string purpose, int length)
    {
        var info = Encoding.UTF8.GetBytes(purpose);
        return [.. Keys.Select(key => HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Bytes.ToArray(), length, info: info))];
    }

    /// <summary>The ids only: a key is never shown.</summary>
    public override string ToString() => $"keyring of {Keys.Length}, primary {Primary.Id:x8}";
}
