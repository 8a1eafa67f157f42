using System.Security.Cryptography;

namespace Gossip.Images.Formats;

/// <summary>The name of some content, such as <c>sha256:e3b0…</c>. Its parts are safe to use as file names.</summary>
readonly record struct Digest
{
    public const string Sha256 = "sha256", Sha512 = "sha512";

    Digest(string algorithm, string hex) => (Algorithm, Hex) = (algorithm, hex);

    public string Algorithm { get; }
    public string Hex { get; }

    /// <summary>As tools show it in progress lines.</summary>
    public string Short => Hex[..12];

    /// <summary>Null unless it is SHA-256 or SHA-512 in lower case, the two that the OCI image specification registers.</summary>
    public static Digest? TryParse(string? text) =>
        text?.Split(':') is [var algorithm, var hex] && (algorithm, hex.Length) is (Sha256, 64) or (Sha512, 128)
        && hex.All(char.IsAsciiHexDigitLower)
            ? new Digest(algorithm, hex)
            : null;

    /// <exception cref="InvalidDataException">It is not a digest.</exception>
    public static Digest Parse(string? text) =>
        TryParse(text) ?? throw new InvalidDataException($"'{text}' is not a sha256 or sha512 digest");

    public static Digest Of(ReadOnlySpan<byte> content, string algorithm = Sha256)
    {
        using var hash = CreateHash(algorithm);
        hash.AppendData(content);
        return Of(hash);
    }

    /// <summary>Of what the hash has been given so far.</summary>
    public static Digest Of(IncrementalHash hash) =>
        new(hash.AlgorithmName == HashAlgorithmName.SHA512 ? Sha512 : Sha256, Convert.ToHexStringLower(hash.GetCurrentHash()));

    public static IncrementalHash CreateHash(string algorithm) =>
        IncrementalHash.CreateHash(algorithm == Sha512 ? HashAlgorithmName.SHA512 : HashAlgorithmName.SHA256);

    public override string ToString() => $"{Algorithm}:{Hex}";
}
