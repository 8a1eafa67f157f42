using System.Text;
using System.Text.Json.Nodes;
using Gossip.Images.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>
/// What <c>docker save</c>, <c>podman save</c> and the .NET SDK write: files that <c>manifest.json</c> lists. It has no registry manifest,
/// so one is made from the files as they are, and the same files always give the same digest.
/// </summary>
static class DockerArchive
{
    public static List<LocalImage> Read(ArchiveFiles files, JsonArray entries, CancellationToken cancel) =>
        [.. entries.Select(entry => ReadImage(files, entry, cancel))];

    static LocalImage ReadImage(ArchiveFiles files, JsonNode? entry, CancellationToken cancel)
    {
        var blobs = new Dictionary<Digest, FilePart>();
        var (config, layers) = (Need(entry?["Config"]), (entry?["Layers"]?.AsArray() ?? []).Select(Need).ToArray());
        var diffIds = ImageConfig.Parse(config.ReadAll()).DiffIds;
        if (diffIds.Length != layers.Length)
            throw new InvalidDataException($"an image has {layers.Length} layers, and its configuration lists {diffIds.Length}");
        var manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciManifest,
            ["config"] = Describe(config, MediaTypes.OciConfig),
            ["layers"] = new JsonArray([.. layers.Select((layer, i) => Describe(layer, TypeOf(layer), diffIds[i]))]),
        };
        return new LocalImage(
            [.. (entry!["RepoTags"]?.AsArray() ?? []).Select(name => (string?)name).OfType<string>()],
            [Manifest.Parse(Encoding.UTF8.GetBytes(manifest.ToJsonString()))], blobs);

        FilePart Need(JsonNode? name) =>
            files.Find((string?)name ?? "") ?? throw new InvalidDataException($"it lacks the file '{name}' that manifest.json lists");

        JsonNode Describe(FilePart part, string mediaType, Digest? diffId = null)
        {
            var digest = part.Hash(cancel);
            if (mediaType == MediaTypes.OciLayer && diffId?.Algorithm == digest.Algorithm && diffId != digest)
                throw new InvalidDataException($"the layer {diffId} is damaged");
            blobs[digest] = part;
            return new JsonObject { ["mediaType"] = mediaType, ["digest"] = digest.ToString(), ["size"] = part.Length };
        }
    }

    /// <summary>By its content: the .NET SDK calls a compressed layer <c>layer.tar</c>.</summary>
    static string TypeOf(FilePart layer) => layer.Head(4) switch
    {
        [0x1f, 0x8b, ..] => $"{MediaTypes.OciLayer}+gzip",
        [0x28, 0xb5, 0x2f, 0xfd] => $"{MediaTypes.OciLayer}+zstd",
        _ => MediaTypes.OciLayer,
    };
}
