using System.Collections.Immutable;
using System.Security.Cryptography;
using Gossip.Images.Formats;
using Gossip.Images.Storage;
using Gossip.Node.Store;

namespace Gossip.Images.Layers;

/// <summary>
/// Layers, unpacked for overlayfs. A layer's tree depends on those below it, so it is unpacked once for each stack that it is on top of.
/// It exists from the moment its record does, which is written last and deleted first. Thread-safe.
/// </summary>
/// <remarks>Without root, files are not given their owners.</remarks>
sealed class LayerStore
{
    /// <summary>The most that overlayfs stacks.</summary>
    public const int MaxLayers = 500;

    /// <summary>The names of all layers must fit the 4,096 bytes of one mount's options.</summary>
    const int NameLength = 6;

    readonly string records;
    readonly BlobStore blobs;
    readonly ImageOptions options;
    readonly Lock gate = new();
    readonly Dictionary<string, UnpackedLayer> layers = [];
    readonly Dictionary<string, Task> unpacking = [];
    readonly HashSet<string> leftovers = [];
    readonly SemaphoreSlim threads = new(Math.Clamp(Environment.ProcessorCount, 2, 4));

    public LayerStore(string root, BlobStore blobs, ImageOptions options)
    {
        (Directory, records) = (Path.Combine(root, "layers"), Path.Combine(root, "unpacked"));
        (this.blobs, this.options) = (blobs, options);
        var names = List(Directory).Select(entry => entry.Name).ToHashSet();
        foreach (var file in List(records))
            if (file.Extension == "" && UnpackedLayer.Parse(file.Name, File.ReadAllText(file.FullName)) is { } layer
                && names.Remove(layer.Name))
                layers[layer.Id] = layer;
            else file.Delete();
        leftovers.UnionWith(names);
    }

    /// <summary>Holds a directory for each layer.</summary>
    public string Directory { get; }

    /// <summary>The names of an image's layers, lowest first. Null unless all are unpacked.</summary>
    public ImmutableArray<string>? Find(IReadOnlyList<Descriptor> image, IReadOnlyList<Digest> diffIds)
    {
        if (image.Count != diffIds.Count) return null;
        var (names, id) = (new List<string>(), "");
        foreach (var (blob, diffId) in image.Zip(diffIds))
        {
            if (Get(id = UnpackedLayer.IdOf(id, blob.Digest, diffId)) is not { } layer) return null;
            names.Add(layer.Name);
        }
        return [.. names];
    }

    /// <summary>Unpacks the layers that are missing, and returns the names of all, lowest first. Hold the blobs meanwhile.</summary>
    /// <param name="stored">Completes when the blob of that layer is in the store.</param>
    /// <exception cref="InvalidDataException">The image is malformed, or over a limit.</exception>
    /// <exception cref="IOException">Another attempt may succeed.</exception>
    public async Task<ImmutableArray<string>> UnpackAsync(
        IReadOnlyList<Descriptor> image, IReadOnlyList<Digest> diffIds, Func<Descriptor, Task> stored, CancellationToken cancel)
    {
        Check(image, diffIds);
        var stack = new List<UnpackedLayer>();
        foreach (var (blob, diffId) in image.Zip(diffIds))
        {
            var id = UnpackedLayer.IdOf(stack.LastOrDefault()?.Id ?? "", blob.Digest, diffId);
            if (Get(id) is null) await stored(blob).WaitAsync(cancel).ConfigureAwait(false);
            stack.Add(await OnceAsync(id, () => Unpack(id, blob.Digest, diffId, stack, cancel), cancel).ConfigureAwait(false));
        }
        return [.. stack.Select(layer => layer.Name)];
    }

    public IReadOnlyList<UnpackedLayer> All()
    {
        lock (gate) return [.. layers.Values];
    }

    public DateTimeOffset UnpackedAt(UnpackedLayer layer) => File.GetLastWriteTimeUtc(Path.Combine(records, layer.Id));

    /// <summary>Deletes a layer unless its blob is held.</summary>
    /// <param name="isWanted">Asked last, while nobody can take a hold.</param>
    public bool TryDelete(UnpackedLayer layer, Func<bool> isWanted)
    {
        if (!blobs.UnlessHeld(layer.Blob, () => !isWanted() && Forget(layer))) return false;
        Posix.SyncFolder(records); // else a power cut could bring the record back, over half a tree
        Remove(layer.Name);
        return true;
    }

    /// <summary>Deletes what a crash left half unpacked or half deleted. It can take long, so the constructor does not.</summary>
    public void RemoveLeftovers()
    {
        string[] names;
        lock (gate) names = [.. leftovers];
        if (names.Length > 0 && System.IO.Directory.Exists(records)) Posix.SyncFolder(records);
        foreach (var name in names) Remove(name);
    }

    void Check(IReadOnlyList<Descriptor> image, IReadOnlyList<Digest> diffIds)
    {
        if (!Libc.IsSupported) throw new IOException("images are unpacked only on 64-bit Linux. Use Docker or Podman on this machine");
        if (image.Count != diffIds.Count)
            throw new InvalidDataException($"the manifest has {image.Count} layers, and the configuration {diffIds.Count}. Build it again");
        if (image.Count > MaxLayers)
            throw new InvalidDataException($"the image has {image.Count} layers, and the limit is {MaxLayers}. Merge some");
        if (image.Sum(layer => (decimal)layer.Size) > options.MaxUnpackedBytes)
            throw UnpackBudget.Exceeded(options.MaxUnpackedBytes, "bytes");
        if (image.FirstOrDefault(layer => layer.MediaType.EndsWith("+encrypted", StringComparison.Ordinal)) is { } encrypted)
            throw new InvalidDataException($"layer {encrypted.Digest.Short} is encrypted, which is not supported");
    }

    /// <summary>If the caller that does the work fails or is cancelled, the next one tries.</summary>
    async Task<UnpackedLayer> OnceAsync(string id, Func<UnpackedLayer> unpack, CancellationToken cancel)
    {
        var mine = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (true)
        {
            Task other;
            lock (gate)
            {
                if (layers.TryGetValue(id, out var layer)) return layer;
                if (unpacking.TryAdd(id, mine.Task)) break;
                other = unpacking[id];
            }
            await other.WaitAsync(cancel).ConfigureAwait(false);
        }
        try
        {
            return await OnOwnThreadAsync(unpack, cancel).ConfigureAwait(false);
        }
        finally
        {
            lock (gate) unpacking.Remove(id);
            mine.SetResult();
        }
    }

    /// <summary>It blocks for seconds, and the node's own work needs the pool.</summary>
    async Task<UnpackedLayer> OnOwnThreadAsync(Func<UnpackedLayer> work, CancellationToken cancel)
    {
        await threads.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await Task.Factory.StartNew(work, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        }
        finally
        {
            threads.Release();
        }
    }

    UnpackedLayer Unpack(string id, Digest blob, Digest diffId, List<UnpackedLayer> below, CancellationToken cancel)
    {
        using var content = blobs.Open(blob) ?? throw new IOException($"layer {blob.Short} is not in the store");
        var (name, parent, record) = (CreateDirectory(), below.LastOrDefault(), Path.Combine(records, id));
        try
        {
            var budget = new UnpackBudget(options, parent?.ImageBytes ?? 0, parent?.ImageFiles ?? 0, cancel);
            var bytes = LayerUnpacker.Unpack(content, diffId, PathOf(name), below.Select(lower => PathOf(lower.Name)), budget);
            var layer = new UnpackedLayer(id, parent?.Id ?? "", name, blob, bytes, budget.Bytes, budget.Files);
            Durable.Replace(record, layer.ToBytes(), []);
            lock (gate) return layers[id] = layer;
        }
        catch (Exception error)
        {
            Durable.Forget(record);
            Durable.Remove(record);
            Remove(name);
            if (error is InvalidDataException && blobs.DiscardIfDamaged(blob))
                throw new IOException($"layer {blob.Short} was damaged on this node's disk. It will be fetched again", error);
            if (error is InvalidDataException) throw new InvalidDataException($"bad layer {blob.Short}: {error.Message}", error);
            if (error is IOException) throw new IOException($"unpacking: {error.Message}", error.HResult);
            throw;
        }
    }

    string CreateDirectory()
    {
        // Only root may enter: the layers hold setuid programs and devices.
        OwnerOnly.CreateFolder(Directory);
        OwnerOnly.CreateFolder(records);
        lock (gate)
        {
            string name;
            do name = RandomNumberGenerator.GetString("abcdefghijklmnopqrstuvwxyz0123456789", NameLength);
            while (Path.Exists(PathOf(name)) || leftovers.Contains(name));
            OwnerOnly.CreateFolder(PathOf(name));
            return name;
        }
    }

    bool Forget(UnpackedLayer layer)
    {
        lock (gate)
        {
            if (layers.GetValueOrDefault(layer.Id) != layer) return false;
            File.Delete(Path.Combine(records, layer.Id));
            leftovers.Add(layer.Name);
            return layers.Remove(layer.Id);
        }
    }

    void Remove(string name)
    {
        try
        {
            using (var directory = OpenDirectory.At(Directory)) directory.Remove(name);
            lock (gate) leftovers.Remove(name);
        }
        catch (IOException)
        {
            lock (gate) leftovers.Add(name);
            throw;
        }
    }

    UnpackedLayer? Get(string id)
    {
        lock (gate) return layers.GetValueOrDefault(id);
    }

    string PathOf(string name) => Path.Combine(Directory, name);

    static FileSystemInfo[] List(string path) => new DirectoryInfo(path) is { Exists: true } found ? found.GetFileSystemInfos() : [];
}
