using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Images.Formats;
using Gossip.Images.Storage;
using ZstdSharp;

namespace Gossip.Tests.Images;

enum Packing { Gzip, Zstd, None }

sealed record BuiltLayer(Descriptor Descriptor, Digest DiffId, byte[] Blob)
{
    public static BuiltLayer Of(TarBuilder tar, Packing packing = Packing.Gzip) => Of(tar.ToArray(), packing);

    public static BuiltLayer Of(byte[] tar, Packing packing = Packing.Gzip)
    {
        var (blob, suffix) = (Pack(tar, packing), packing == Packing.None ? "" : $"+{packing}".ToLowerInvariant());
        return new BuiltLayer(new Descriptor(MediaTypes.OciLayer + suffix, Digest.Of(blob), blob.Length), Digest.Of(tar), blob);
    }

    /// <summary>One file that does not compress. The same seed gives the same layer.</summary>
    public static BuiltLayer Random(int bytes, int seed = 0)
    {
        var content = new byte[bytes];
        new Random(seed).NextBytes(content);
        return Of(new TarBuilder().File($"random-{seed}", content));
    }

    public static byte[] Pack(byte[] data, Packing packing)
    {
        if (packing == Packing.None) return data;
        var packed = new MemoryStream();
        using (Stream writer = packing == Packing.Gzip ? new GZipStream(packed, CompressionLevel.Fastest) : new CompressionStream(packed))
            writer.Write(data);
        return packed.ToArray();
    }
}

/// <summary>An image or an index in memory.</summary>
/// <param name="Blobs">The configuration and the layers. An index has none.</param>
sealed record BuiltImage(Manifest Manifest, Dictionary<Digest, byte[]> Blobs, BuiltLayer[] Layers, BuiltImage[] Children, Platform Platform)
{
    const string DockerLayer = "application/vnd.docker.image.rootfs.diff.tar.gzip";

    public Digest Digest => Manifest.Digest;
    public Digest[] DiffIds => [.. Layers.Select(layer => layer.DiffId)];

    public static BuiltImage Of(params BuiltLayer[] layers) => Of(layers, "{}");

    /// <param name="settings">The configuration's <c>config</c>, such as <c>{"Cmd": ["/app"]}</c>.</param>
    /// <param name="docker">Whether it has Docker's media types.</param>
    public static BuiltImage Of(BuiltLayer[] layers, string settings, Platform? platform = null, bool docker = false)
    {
        platform ??= Platform.OfThisMachine;
        var json = Json(platform);
        json["config"] = JsonNode.Parse(settings);
        json["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = List(layers.Select(layer => (JsonNode)$"{layer.DiffId}")) };
        var config = Encoding.UTF8.GetBytes(json.ToJsonString());
        var manifest = Parse(docker ? MediaTypes.DockerManifest : MediaTypes.OciManifest, new JsonObject
        {
            ["config"] = Json(new Descriptor(docker ? MediaTypes.DockerConfig : MediaTypes.OciConfig, Digest.Of(config), config.Length)),
            ["layers"] = List(layers.Select(layer => Json(docker ? layer.Descriptor with { MediaType = DockerLayer } : layer.Descriptor))),
        });
        var blobs = layers.Select(layer => layer.Blob).Append(config).DistinctBy(blob => Digest.Of(blob));
        return new BuiltImage(manifest, blobs.ToDictionary(blob => Digest.Of(blob)), layers, [], platform);
    }

    public static BuiltImage Index(params BuiltImage[] images)
    {
        var docker = images.All(image => image.Manifest.Descriptor.MediaType == MediaTypes.DockerManifest);
        var entries = List(images.Select(image => Json(image.Manifest.Descriptor with { Platform = image.Platform })));
        var manifest = Parse(docker ? MediaTypes.DockerIndex : MediaTypes.OciIndex, new JsonObject { ["manifests"] = entries });
        return new BuiltImage(manifest, [], [], images, images[0].Platform);
    }

    /// <summary>Writes its manifests and blobs.</summary>
    public async Task StoreAsync(BlobStore store)
    {
        foreach (var child in Children) await child.StoreAsync(store);
        foreach (var (digest, bytes) in Blobs) await store.WriteAsync(digest, bytes, default);
        await store.WriteAsync(Digest, Manifest.Bytes, default);
    }

    /// <summary>Writes an OCI image layout, as umoci and skopeo read it.</summary>
    public void WriteLayout(string directory, string tag)
    {
        var blobs = Directory.CreateDirectory(Path.Combine(directory, "blobs", Digest.Sha256)).FullName;
        foreach (var child in Children) child.WriteLayout(directory, tag);
        foreach (var (digest, bytes) in Blobs) File.WriteAllBytes(Path.Combine(blobs, digest.Hex), bytes);
        File.WriteAllBytes(Path.Combine(blobs, Digest.Hex), Manifest.Bytes.Span);
        var entry = Json(Manifest.Descriptor);
        entry["annotations"] = new JsonObject { ["org.opencontainers.image.ref.name"] = tag };
        File.WriteAllText(Path.Combine(directory, "index.json"), $$"""{"schemaVersion":2,"manifests":[{{entry.ToJsonString()}}]}""");
        File.WriteAllText(Path.Combine(directory, "oci-layout"), """{"imageLayoutVersion":"1.0.0"}""");
    }

    static Manifest Parse(string mediaType, JsonObject json)
    {
        (json["schemaVersion"], json["mediaType"]) = (2, mediaType);
        return Manifest.Parse(Encoding.UTF8.GetBytes(json.ToJsonString()));
    }

    static JsonObject Json(Descriptor descriptor)
    {
        var json = new JsonObject { ["mediaType"] = descriptor.MediaType, ["digest"] = $"{descriptor.Digest}", ["size"] = descriptor.Size };
        if (descriptor.Platform is { } platform) json["platform"] = Json(platform);
        return json;
    }

    static JsonObject Json(Platform platform)
    {
        var json = new JsonObject { ["os"] = platform.Os, ["architecture"] = platform.Architecture };
        if (platform.Variant.Length > 0) json["variant"] = platform.Variant;
        return json;
    }

    static JsonArray List(IEnumerable<JsonNode> items) => new([.. items]);
}
