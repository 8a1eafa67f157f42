using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Images.Formats;

namespace Gossip.Images.Pushed;

sealed record PushedTag(string Repository, string Tag, Digest Digest);

/// <summary>How pushed manifests and tags are stored as objects. Each holder is a field, so two partitions' lists merge.</summary>
static class ImageRecords
{
    const string ContentField = ImageKinds.ContentField, HolderPrefix = ImageKinds.HolderPrefix;

    public static ObjectName ManifestName(string repository, Digest digest) =>
        ImageKinds.NameOf(ImageKinds.Manifest, $"{repository}@{digest}");

    public static ObjectName TagName(string repository, string tag) => ImageKinds.NameOf(ImageKinds.Tag, $"{repository}:{tag}");

    public static ImmutableArray<ObjectField> ToFields(PushedManifest manifest)
    {
        var stored = new StoredManifest(
            manifest.Repository, manifest.Descriptor.MediaType, Store(manifest.Descriptor), [.. manifest.Blobs.Select(Store)],
            [.. manifest.Children.Select(child => child.ToString())], manifest.Subject?.ToString());
        return
        [
            new(ContentField, JsonSerializer.SerializeToUtf8Bytes(stored, RecordJson.Default.StoredManifest)),
            .. manifest.Holders.Distinct().Select(node => new ObjectField(HolderPrefix + node, "true"u8.ToArray())),
        ];
    }

    public static ImmutableArray<ObjectField> ToFields(PushedTag tag) =>
    [
        new(ContentField, JsonSerializer.SerializeToUtf8Bytes(
            new StoredTag(tag.Repository, tag.Tag, tag.Digest.ToString()), RecordJson.Default.StoredTag)),
    ];

    /// <summary>Null for an object that is being deleted, or is not one of ours.</summary>
    public static PushedManifest? ReadManifest(ObjectView? view) => Read(view, json =>
    {
        var stored = JsonSerializer.Deserialize(json.Span, RecordJson.Default.StoredManifest)!;
        return new PushedManifest(
            stored.Repository, Load(stored.Manifest) with { MediaType = stored.MediaType }, [.. stored.Blobs.Select(Load)],
            [.. stored.Children.Select(Digest.Parse)], Digest.TryParse(stored.Subject),
            [
                .. view!.Fields.Where(field => field.Path.StartsWith(HolderPrefix, StringComparison.Ordinal))
                    .Select(field => field.Path[HolderPrefix.Length..]),
            ],
            DateTimeOffset.FromUnixTimeMilliseconds(view.CreatedAt.UnixMilliseconds));
    });

    /// <inheritdoc cref="ReadManifest"/>
    public static PushedTag? ReadTag(ObjectView? view) => Read(view, json =>
    {
        var stored = JsonSerializer.Deserialize(json.Span, RecordJson.Default.StoredTag)!;
        return new PushedTag(stored.Repository, stored.Tag, Digest.Parse(stored.Digest));
    });

    static T? Read<T>(ObjectView? view, Func<ReadOnlyMemory<byte>, T> read) where T : class
    {
        try
        {
            return view is { Deleting: false } && view[ContentField] is { } json ? read(json) : null;
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidDataException)
        {
            return null;
        }
    }

    static StoredBlob Store(Descriptor blob) => new(blob.Digest.ToString(), blob.Size);

    static Descriptor Load(StoredBlob blob) => new("", Digest.Parse(blob.Digest), blob.Size);
}

sealed record StoredBlob(string Digest, long Size);

sealed record StoredManifest(
    string Repository, string MediaType, StoredBlob Manifest, StoredBlob[] Blobs, string[] Children, string? Subject);

sealed record StoredTag(string Repository, string Tag, string Digest);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StoredManifest))]
[JsonSerializable(typeof(StoredTag))]
sealed partial class RecordJson : JsonSerializerContext;
