using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Core.Templates;

namespace Gossip;

/// <summary>How a node pulls images, and how much of its disk they may take.</summary>
public sealed class ImageOptions
{
    /// <summary>
    /// Servers that are tried in order before a registry, each as <c>REGISTRY=URL</c>, such as <c>docker.io=https://mirror.example</c>.
    /// A path in the URL is put before the repository's name. A mirror never gets a pod's credentials.
    /// </summary>
    public IList<string> Mirrors { get; } = [];

    /// <summary>PEM files with certificate authorities that are trusted for registries, besides the system's.</summary>
    public IList<string> AuthorityFiles { get; } = [];

    /// <summary>Registries, as <c>HOST</c> or <c>HOST:PORT</c>, that may be reached without TLS. Those on loopback always may.</summary>
    public IList<string> PlainHttpRegistries { get; } = [];

    /// <summary>The limit on the uncompressed size of all layers of one image. Default: 64 GiB.</summary>
    public long MaxUnpackedBytes { get; set; } = 64L << 30;

    /// <summary>The limit on the files, directories and links in all layers of one image. Default: 2,000,000.</summary>
    public int MaxFiles { get; set; } = 2_000_000;

    /// <summary>Unused images are removed when this percentage of the disk is used. 100 turns that off. Default: 85.</summary>
    public int HighDiskPercent { get; set; } = 85;

    /// <summary>Removal stops at this percentage of the disk. Default: 80.</summary>
    public int LowDiskPercent { get; set; } = 80;

    /// <summary>How long a registry may send nothing.</summary>
    internal TimeSpan StallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <exception cref="ArgumentException">Says which value is wrong.</exception>
    internal void Check()
    {
        foreach (var mirror in Mirrors) _ = ParseMirror(mirror);
        if (PlainHttpRegistries.FirstOrDefault(registry => !IsRegistry(registry)) is { } wrong)
            throw new ArgumentException($"'{wrong}' is not a registry. Write HOST or HOST:PORT, as in an image's name.");
        foreach (var authority in ReadAuthorities()) authority.Dispose();
        if (MaxUnpackedBytes <= 0 || MaxFiles <= 0)
            throw new ArgumentException($"{nameof(MaxUnpackedBytes)} and {nameof(MaxFiles)} must be positive.");
        if (LowDiskPercent < 0 || LowDiskPercent > HighDiskPercent || HighDiskPercent > 100)
            throw new ArgumentException($"{nameof(LowDiskPercent)} and {nameof(HighDiskPercent)} must be from 0 to 100, in that order.");
    }

    /// <exception cref="ArgumentException">It is not <c>REGISTRY=URL</c>.</exception>
    internal static (string Registry, Uri Url) ParseMirror(string text)
    {
        if (text.Contains('@')) throw new ArgumentException("A mirror's URL cannot have a user or a password. Use a mirror without login.");
        return text.Split('=', 2) is [var registry, var address] && IsRegistry(registry)
            && Uri.TryCreate(address, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "", Fragment: "" }
                ? (registry, url)
                : throw new ArgumentException($"'{text}' is not a mirror. Write REGISTRY=URL, such as docker.io=https://mirror.example.");
    }

    /// <exception cref="ArgumentException">A file cannot be read, or has no certificate.</exception>
    internal X509Certificate2Collection ReadAuthorities()
    {
        var authorities = new X509Certificate2Collection();
        foreach (var file in AuthorityFiles)
        {
            var before = authorities.Count;
            try
            {
                authorities.ImportFromPemFile(file);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
            {
                throw new ArgumentException($"Cannot read the certificate authority {file}: {error.Message}", error);
            }
            if (authorities.Count == before) throw new ArgumentException($"{file} has no certificate. Name a file in PEM format.");
        }
        return authorities;
    }

    static bool IsRegistry(string text) => ImageName.TryRead($"{text}/image", out var name) && name.Registry == text && text.Length > 0
        || Uri.CheckHostName(text) == UriHostNameType.Dns;
}
