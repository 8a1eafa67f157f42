using System.Collections.Immutable;
using System.Text.Json;
using static Gossip.Images.Formats.JsonFields;

namespace Gossip.Images.Formats;

/// <summary>An image manifest or an index, in OCI's or Docker's form.</summary>
/// <param name="Bytes">Exactly as they came: the digest is theirs.</param>
/// <param name="Config">Null for an index.</param>
/// <param name="Manifests">The entries of an index.</param>
sealed record Manifest(
    Descriptor Descriptor, ReadOnlyMemory<byte> Bytes, Descriptor? Config, ImmutableArray<Descriptor> Layers,
    ImmutableArray<Descriptor> Manifests)
{
    /// <summary>The size that the distribution specification asks registries to accept.</summary>
    public const int MaxBytes = 4 << 20;

    public Digest Digest => Descriptor.Digest;
    public bool IsIndex => Config is null;

    /// <summary>The configuration and the layers.</summary>
    public IEnumerable<Descriptor> Blobs => Config is null ? [] : Layers.Prepend(Config);

    /// <summary>The manifest that this one describes, as a signature does.</summary>
    public Descriptor? Subject { get; init; }

    /// <param name="algorithm">Of its digest.</param>
    /// <exception cref="InvalidDataException">Says what is wrong.</exception>
    public static Manifest Parse(ReadOnlyMemory<byte> bytes, string algorithm = Digest.Sha256)
    {
        if (bytes.Length > MaxBytes) throw new InvalidDataException($"the manifest is larger than the limit of {MaxBytes >> 20} MiB");
        try
        {
            using var document = JsonDocument.Parse(bytes, new JsonDocumentOptions { AllowDuplicateProperties = false });
            return Read(document.RootElement, bytes, algorithm);
        }
        catch (Exception wrong) when (IsMalformed(wrong))
        {
            throw new InvalidDataException($"the manifest is malformed: {wrong.Message}", wrong);
        }
    }

    static Manifest Read(JsonElement root, ReadOnlyMemory<byte> bytes, string algorithm)
    {
        if (root.GetProperty("schemaVersion").GetInt32() is not 2 and var version)
            throw new InvalidDataException($"the manifest has schema version {version}; push the image again with a current tool");
        var (config, isIndex) = (Optional(root, "config"), root.TryGetProperty("manifests", out _));
        // A document that reads as both could be one image to one tool and another to the next.
        if (isIndex == config.HasValue) throw new InvalidDataException("a manifest must have either 'config' or 'manifests'");
        var mediaType = Optional(root, "mediaType")?.GetString() ?? (isIndex ? MediaTypes.OciIndex : MediaTypes.OciManifest);
        if ((isIndex, mediaType) is not ((true, MediaTypes.OciIndex or MediaTypes.DockerIndex)
            or (false, MediaTypes.OciManifest or MediaTypes.DockerManifest)))
            throw new InvalidDataException($"'{mediaType}' is not the media type of an OCI or Docker {(isIndex ? "index" : "manifest")}");
        return new Manifest(
            new Descriptor(mediaType, Digest.Of(bytes.Span, algorithm), bytes.Length), bytes,
            config is { } given ? ReadDescriptor(given) : null,
            isIndex ? [] : [.. Items(root, "layers").Select(ReadDescriptor)], [.. Items(root, "manifests").Select(ReadDescriptor)])
        {
            Subject = Optional(root, "subject") is { } subject ? ReadDescriptor(subject) : null,
        };
    }

    static Descriptor ReadDescriptor(JsonElement json)
    {
        var (digest, size) = (Digest.Parse(json.GetProperty("digest").GetString()), json.GetProperty("size").GetInt64());
        if (size < 0) throw new InvalidDataException($"the size of {digest} is negative");
        return new Descriptor(Text(json, "mediaType"), digest, size)
        {
            Platform = Optional(json, "platform") is { } platform
                ? new Platform(Text(platform, "os"), Text(platform, "architecture"), Text(platform, "variant"))
                : null,
            Urls = [.. Texts(json, "urls")],
        };
    }
}
