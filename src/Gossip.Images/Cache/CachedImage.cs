using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Images.Formats;
using static Gossip.Images.Formats.JsonFields;

namespace Gossip.Images.Cache;

/// <summary>An image that was pulled to this node.</summary>
/// <param name="Digest">What its name resolved to: an index or a manifest.</param>
/// <param name="Manifest">This platform's.</param>
/// <param name="Blobs">The index, the manifest, the configuration and the layers.</param>
/// <param name="Access">Who may use it. The cache does not interpret them.</param>
sealed record CachedImage(
    string Registry, string Repository, Digest Digest, Digest Manifest, ImmutableArray<Digest> Blobs, long Bytes,
    ImmutableArray<string> Tags, ImmutableArray<string> Access)
{
    /// <summary>Identifies it, and is safe as a file name.</summary>
    public string Key => Digest.Of(Encoding.UTF8.GetBytes(ToString())).Hex;

    public bool Is(SleepingImage image) => image.Digest is { } pinned
        ? pinned == Digest.ToString() || pinned == Manifest.ToString()
        : Tags.Select(tag => $"{Registry}/{Repository}:{tag}").Append(ToString()).Select(NodeImages.IdOf)
            .Contains(NodeImages.IdOf(image.Name));

    /// <summary>Null if it is damaged.</summary>
    public static CachedImage? Parse(byte[] bytes)
    {
        try
        {
            using var document = JsonDocument.Parse(bytes);
            var json = document.RootElement;
            return new CachedImage(
                Text(json, "registry"), Text(json, "repository"), Digest.Parse(Text(json, "digest")), Digest.Parse(Text(json, "manifest")),
                [.. Texts(json, "blobs").Select(Digest.Parse)], json.GetProperty("bytes").GetInt64(), [.. Texts(json, "tags")],
                [.. Texts(json, "access")]);
        }
        catch (Exception damage) when (damage is InvalidDataException || IsMalformed(damage))
        {
            return null;
        }
    }

    public string ToJson() => new JsonObject
    {
        ["registry"] = Registry,
        ["repository"] = Repository,
        ["digest"] = Digest.ToString(),
        ["manifest"] = Manifest.ToString(),
        ["blobs"] = Array(Blobs.Select(blob => blob.ToString())),
        ["bytes"] = Bytes,
        ["tags"] = Array(Tags),
        ["access"] = Array(Access),
    }.ToJsonString();

    public override string ToString() => $"{Registry}/{Repository}@{Digest}";

    static JsonArray Array(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);
}
