using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Images;
using Gossip.Images.Formats;
using Gossip.Images.Pushed;
using Gossip.Node.Streams;
using Gossip.Volumes;
using Gossip.Volumes.Backups;
using TarEntry = System.Formats.Tar.TarEntry;

namespace Gossip.Backups;

/// <summary>The pushed images as one tar file: a list of manifests with their tags, and then each blob once.</summary>
sealed class ImageBackup(ImageService images, ClusterLink cluster)
{
    const string ListFile = "images.json";

    /// <param name="save">Stores what is written, and returns its snapshot.</param>
    public async Task SaveAsync(BackupIndex index, Func<Func<Stream, Task>, Task<string>> save, BackupCall call, CancellationToken cancel)
    {
        var catalog = await images.Pushed.CatalogAsync(cancel);
        using var hold = images.Blobs.Hold(catalog.All.SelectMany(manifest => manifest.Content).Select(part => part.Digest));
        List<PushedManifest> fetched = [];
        foreach (var manifest in catalog.All)
        {
            call.Progress = $"fetching image {manifest.Repository}";
            if (await WhyNotFetchedAsync(manifest, cancel) is not { } why) fetched.Add(manifest);
            else if ((await images.Pushed.CatalogAsync(cancel)).Find(manifest.Repository, manifest.Digest) is not null)
                index.Missing.Add($"image {manifest.Repository}@{manifest.Digest.Short} ({why})");
        }
        if (fetched.Count == 0) return;
        var tags = catalog.AllTags.ToLookup(tag => (tag.Repository, tag.Digest), tag => (JsonNode)tag.Tag);
        var list = new JsonObject
        {
            ["owners"] = new JsonArray([.. catalog.View.ObjectIndex.OfKind(ImageKinds.Owner).Select(owner => (JsonNode)owner.Name.Name)]),
            ["manifests"] = new JsonArray([.. fetched.Select(manifest => new JsonObject
            {
                ["repository"] = manifest.Repository,
                ["digest"] = manifest.Digest.ToString(),
                ["tags"] = new JsonArray([.. tags[(manifest.Repository, manifest.Digest)]]),
            })]),
        };
        index.Images = fetched.Count - fetched.SelectMany(one => one.Children.Select(child => (one.Repository, child))).Distinct().Count();
        index.ImagesSnapshot = await save(async output =>
        {
            await using var tar = new TarWriter(output, leaveOpen: true);
            await tar.WriteEntryAsync(Entry(ListFile, new MemoryStream(Encoding.UTF8.GetBytes(list.ToJsonString()))), cancel);
            foreach (var digest in fetched.SelectMany(manifest => manifest.Content).Select(part => part.Digest).Distinct())
            {
                await using var blob = images.Blobs.Open(digest) ?? throw new VolumeException($"blob {digest.Short} is gone: try again");
                await tar.WriteEntryAsync(Entry($"blobs/{digest.Algorithm}/{digest.Hex}", blob), cancel);
            }
        });
    }

    /// <summary>Tags go back to the backup's images. Others stay.</summary>
    /// <param name="selection">Null for all.</param>
    public async Task RestoreAsync(Stream input, ImageSelection? selection, BackupCall call, CancellationToken cancel)
    {
        await using var tar = new TarReader(input, leaveOpen: true);
        var list = await tar.GetNextEntryAsync(cancellationToken: cancel) is { Name: ListFile, DataStream: { } first }
            ? await JsonNode.ParseAsync(first, cancellationToken: cancel)
            : throw Damaged();
        List<IDisposable> holds = [];
        try
        {
            for (var bytes = 0L; await tar.GetNextEntryAsync(cancellationToken: cancel) is { } entry; bytes += entry.Length)
            {
                var digest = Digest.Parse(string.Join(':', entry.Name.Split('/').Skip(1)));
                holds.Add(images.Blobs.Hold(digest));
                if (images.Blobs.SizeOf(digest) is not null) continue;
                using var writer = images.Blobs.Create(digest.Algorithm);
                await writer.AppendAsync(entry.DataStream ?? Stream.Null, entry.Length,
                    done => call.Progress = $"restoring images: {BackupCall.Size(bytes + done)}", cancel);
                await writer.CommitAsync(digest, cancel);
            }
            var objects = (await cluster.LookAsync(cancel)).ObjectIndex;
            var owners = objects.OfKind(ImageKinds.Owner).Concat(objects.OfKind(NamespaceKind.Kind)).Select(one => one.Name.Name)
                .Concat(Items(list, "owners").Select(Text)).ToHashSet();
            JsonNode?[] chosen = [.. Items(list, "manifests").Where(one => selection?.Has(Text(one?["repository"]), owners) ?? true)];
            var prefixes = chosen.Select(one => Text(one?["repository"]).Split('/')[0]).ToHashSet();
            // First, so that no repository of a namespace is public for a moment.
            foreach (var owner in Items(list, "owners").Select(Text).Where(owner => selection is null || prefixes.Contains(owner)))
                if (await cluster.Ask(new CreateObject(
                    new ObjectName(ImageKinds.Owner, "", owner), ImageKinds.ApiVersion, [new("private", "true"u8.ToArray())]), cancel)
                    is Refused { Because: not RefusedBecause.AlreadyExists } refused) throw new VolumeException(refused.Message);
            await PutAsync(chosen, selection, call, cancel);
        }
        finally
        {
            holds.ForEach(hold => hold.Dispose());
        }
    }

    async Task PutAsync(JsonNode?[] listed, ImageSelection? selection, BackupCall call, CancellationToken cancel)
    {
        var waiting = listed.ToDictionary(one => (Repository: Text(one?["repository"]), Digest: Digest.Parse(Text(one?["digest"]))));
        foreach (var (repository, digest) in waiting.Keys.ToArray()) await PutOneAsync(repository, digest);

        async Task PutOneAsync(string repository, Digest digest)
        {
            if (!waiting.Remove((repository, digest), out var entry)) return;
            var manifest = Manifest.Parse(
                images.Blobs.Read(digest) ?? throw new VolumeException($"the backup lacks the manifest of {repository}"), digest.Algorithm);
            foreach (var child in manifest.Manifests) await PutOneAsync(repository, child.Digest);
            foreach (var blob in manifest.Blobs) images.Pushed.AddUpload(repository, blob.Digest);
            call.Progress = $"restoring image {repository}";
            var tags = Items(entry, "tags").Select(Text).ToList();
            if (selection?.Owns(repository) == false)
                foreach (var (tag, current) in (await images.Pushed.CatalogAsync(cancel)).Tags(repository))
                    if (current != digest && tags.Remove(tag))
                        await call.SendAsync(new JsonObject
                        {
                            ["warning"] = $"the tag {repository}:{tag} has moved since the backup, and stays for others that may use it. "
                                + $"The backup's image is {repository}@{digest}",
                        });
            try
            {
                await images.Pushed.PutManifestAsync(repository, manifest, [.. tags], cancel);
            }
            catch (PushException broken) when (broken.Error == PushError.BlobUnknown)
            {
                // An index that had lost one of its images must not keep the others from being restored.
                await call.SendAsync(
                    new JsonObject { ["warning"] = $"image {repository}@{digest.Short} was not restored: {broken.Message}" });
            }
        }
    }

    static JsonArray Items(JsonNode? parent, string field) => (parent as JsonObject)?[field] as JsonArray ?? throw Damaged();

    static string Text(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : throw Damaged();

    static VolumeException Damaged() => new("the images in the backup are damaged: restore another backup");

    async Task<string?> WhyNotFetchedAsync(PushedManifest manifest, CancellationToken cancel)
    {
        try
        {
            await images.Pushed.ReadManifestAsync(manifest, cancel);
            foreach (var blob in manifest.Blobs)
            {
                await using var stream = await images.Pushed.OpenBlobAsync(manifest.Repository, blob.Digest, cancel);
                if (stream is null) return "no running node holds it: start one, push it again, or remove it";
            }
            return null;
        }
        catch (Exception failed) when (failed is not OperationCanceledException)
        {
            return failed.Message;
        }
    }

    /// <summary>Without a time, so that restic stores an unchanged file once.</summary>
    static TarEntry Entry(string name, Stream data) =>
        new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = data, ModificationTime = DateTimeOffset.UnixEpoch };
}
