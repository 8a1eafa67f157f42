using System.Text;
using System.Text.Json.Nodes;
using Gossip.Images.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>An OCI image layout: blobs by digest, and <c>index.json</c>. An image that is all there keeps its digest.</summary>
sealed class OciLayout(ArchiveFiles files)
{
    const string FullName = "io.containerd.image.name", Reference = "org.opencontainers.image.ref.name";
    const int MaxDepth = 8;

    readonly Dictionary<Digest, Manifest?> resolved = [];
    readonly Dictionary<Digest, Manifest> manifests = [];
    Digest? missing;

    public List<LocalImage> Read(JsonNode index)
    {
        JsonNode[] entries = [.. (index["manifests"]?.AsArray() ?? []).OfType<JsonNode>()];
        // Entries of one name that differ by platform are one image, whose index is index.json itself.
        var images = entries.GroupBy(entry => (Annotation(entry, FullName), Annotation(entry, Reference)))
            .SelectMany(group => group.Count() > 1 && group.All(entry => entry["platform"] is not null)
                ? [(Entry: group.First(), Root: Resolve(IndexOf(group), depth: 0))]
                : group.Select(entry => (Entry: entry, Root: Resolve(Digest.Parse((string?)entry["digest"]), depth: 0))))
            .Select(each => (each.Entry, Root: each.Root ?? throw new InvalidDataException($"it lacks the blob {missing}")))
            .Where(each => each.Root.Subject is null || entries.Length == 1) // signatures and attestations are no images
            .GroupBy(each => each.Root.Digest);
        return [.. images.Select(image => Collect(image.First().Root, [.. image.Select(each => each.Entry)]))];
    }

    LocalImage Collect(Manifest root, JsonNode[] entries)
    {
        var (order, seen) = (new List<Manifest>(), new HashSet<Digest>());
        Visit(root);
        var blobs = order.SelectMany(manifest => manifest.Blobs).Select(blob => blob.Digest).Distinct()
            .Where(digest => Find(digest) is not null).ToDictionary(digest => digest, digest => Find(digest)!);
        string[] names = [.. entries.Select(entry => Annotation(entry, FullName) ?? Annotation(entry, Reference)).OfType<string>()];
        return new LocalImage([.. names.Where(name => name.AsSpan().ContainsAny(':', '/'))], order, blobs) { Tags = names };

        void Visit(Manifest manifest)
        {
            if (!seen.Add(manifest.Digest)) return;
            foreach (var child in manifest.Manifests) Visit(manifests[child.Digest]);
            order.Add(manifest);
        }
    }

    /// <summary>Null if a part of it is missing.</summary>
    Manifest? Resolve(Digest digest, int depth)
    {
        if (resolved.TryGetValue(digest, out var known)) return known;
        if (Find(digest) is not { } file) return Missing(digest);
        var manifest = Manifest.Parse(file.ReadAll(), digest.Algorithm);
        if (manifest.Digest != digest) throw new InvalidDataException($"the manifest {digest} is damaged");
        return resolved[digest] = Resolve(manifest, depth);
    }

    /// <summary>Docker saves an index with all its platforms, but only the blobs that it has. The other platforms are dropped.</summary>
    Manifest? Resolve(Manifest manifest, int depth)
    {
        if (depth > MaxDepth) throw new InvalidDataException($"its indexes nest deeper than {MaxDepth} levels");
        if (manifest.Blobs.FirstOrDefault(blob => Find(blob.Digest) is null && blob.Urls.IsEmpty) is { } absent)
            return Missing(absent.Digest);
        var whole = manifest.Manifests.Where(child => Resolve(child.Digest, depth + 1)?.Digest == child.Digest).ToArray();
        if (whole.Length < manifest.Manifests.Length)
        {
            if (whole.All(child => child.Platform?.Os == "unknown")) return null; // only attestations are left
            var (json, kept) = (JsonNode.Parse(manifest.Bytes.Span)!, whole.Select(child => child.Digest.ToString()).ToHashSet());
            json["manifests"]!.AsArray().RemoveAll(entry => !kept.Contains((string)entry!["digest"]!));
            manifest = Parse(json);
        }
        return manifests[manifest.Digest] = manifest;
    }

    Manifest? Missing(Digest digest)
    {
        missing = digest;
        return null;
    }

    FilePart? Find(Digest digest) => files.Find($"blobs/{digest.Algorithm}/{digest.Hex}");

    static Manifest IndexOf(IEnumerable<JsonNode> entries) => Parse(new JsonObject
    {
        ["schemaVersion"] = 2,
        ["mediaType"] = MediaTypes.OciIndex,
        ["manifests"] = new JsonArray([.. entries.Select(entry => entry.DeepClone())]),
    });

    static Manifest Parse(JsonNode json) => Manifest.Parse(Encoding.UTF8.GetBytes(json.ToJsonString()));

    static string? Annotation(JsonNode entry, string name) => (string?)entry["annotations"]?[name];
}
