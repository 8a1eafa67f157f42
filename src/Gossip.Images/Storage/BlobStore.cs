using System.Security.Cryptography;
using Gossip.Images.Formats;
using Gossip.Node.Store;

namespace Gossip.Images.Storage;

/// <summary>Layers, configurations and manifests by digest. A blob is there whole and verified, or not at all. Thread-safe.</summary>
/// <remarks>Its directories are made with the first blob, so a node that never sees an image has none.</remarks>
sealed class BlobStore
{
    readonly string blobs, incoming;
    readonly Dictionary<Digest, int> holds = [];
    readonly Dictionary<string, BlobWriter> interrupted = [];
    TaskCompletionSource? added;

    public BlobStore(string root)
    {
        Root = root;
        (blobs, incoming) = (Path.Combine(root, "blobs"), Path.Combine(root, "incoming"));
        if (Directory.Exists(incoming)) Directory.Delete(incoming, recursive: true);
    }

    public string Root { get; }

    /// <summary>Completes when the next blob is committed or suspended.</summary>
    public Task NextAddition =>
        LazyInitializer.EnsureInitialized(ref added, () => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public bool IsEmpty
    {
        get
        {
            lock (interrupted) return interrupted.Count == 0 && !List().Any();
        }
    }

    /// <summary>Null if it is not here.</summary>
    public long? SizeOf(Digest digest) => new FileInfo(PathOf(digest)) is { Exists: true } file ? file.Length : null;

    /// <summary>Null if it is not here. The stream can be read to its end even if the blob is deleted meanwhile.</summary>
    public FileStream? Open(Digest digest)
    {
        try
        {
            return new FileStream(PathOf(digest), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Reads a manifest or a configuration. Null if it is not here, or is damaged: then it is deleted.</summary>
    /// <exception cref="InvalidDataException">It is larger than a manifest may be.</exception>
    public byte[]? Read(Digest digest)
    {
        using var file = Open(digest);
        if (file is null) return null;
        if (file.Length > Manifest.MaxBytes)
            throw new InvalidDataException($"{digest} is larger than the limit of {Manifest.MaxBytes >> 20} MiB");
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        if (Digest.Of(bytes, digest.Algorithm) == digest) return bytes;
        Discard(digest);
        return null;
    }

    /// <summary>Starts a blob. It is verified fastest if its digest has this algorithm.</summary>
    public BlobWriter Create(string algorithm = Digest.Sha256)
    {
        OwnerOnly.CreateFolder(incoming);
        return new BlobWriter(Path.Combine(incoming, Guid.NewGuid().ToString("N")), algorithm, Publish);
    }

    /// <summary>Takes over a download that failed midway, so that the next attempt can <see cref="Resume"/> it.</summary>
    public void Suspend(string source, BlobWriter writer)
    {
        lock (interrupted)
            if (!interrupted.TryAdd(source, writer)) writer.Dispose();
        Interlocked.Exchange(ref added, null)?.SetResult();
    }

    public BlobWriter? Resume(string source)
    {
        lock (interrupted) return interrupted.Remove(source, out var writer) ? writer : null;
    }

    /// <summary>Deletes the suspended downloads that were last written before that time.</summary>
    public void DropSuspended(DateTimeOffset before)
    {
        lock (interrupted)
            foreach (var (source, writer) in interrupted.Where(pair => pair.Value.LastWritten < before).ToList())
            {
                interrupted.Remove(source);
                writer.Dispose();
            }
    }

    /// <exception cref="InvalidDataException">The bytes do not have that digest.</exception>
    public async Task WriteAsync(Digest digest, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        if (SizeOf(digest) == bytes.Length) return;
        using var writer = Create(digest.Algorithm);
        await writer.WriteAsync(bytes, cancel).ConfigureAwait(false);
        await writer.CommitAsync(digest, cancel).ConfigureAwait(false);
    }

    /// <summary>Keeps <see cref="TryDelete"/> from deleting these until the result is disposed. Take it before looking for them.</summary>
    public IDisposable Hold(params IEnumerable<Digest> digests)
    {
        Digest[] held = [.. digests];
        lock (holds)
            foreach (var digest in held) holds[digest] = holds.GetValueOrDefault(digest) + 1;
        return new Holding(holds, held);
    }

    public IEnumerable<(Digest Digest, FileInfo File)> List() =>
        from algorithm in Directory.Exists(blobs) ? new DirectoryInfo(blobs).GetDirectories() : []
        from file in algorithm.GetFiles()
        let digest = Digest.TryParse($"{algorithm.Name}:{file.Name}")
        where digest is not null
        select (digest.Value, file);

    /// <param name="isWanted">Asked last, while nobody can take a hold.</param>
    public bool TryDelete(Digest digest, Func<bool> isWanted) => UnlessHeld(digest, () =>
    {
        if (isWanted()) return false;
        Discard(digest);
        return true;
    });

    /// <summary>False if the blob is held. Else runs the action while nobody can take a hold, and returns its result.</summary>
    public bool UnlessHeld(Digest digest, Func<bool> action)
    {
        lock (holds) return !holds.ContainsKey(digest) && action();
    }

    /// <summary>Deletes a blob that was found damaged, so that it is fetched again.</summary>
    public void Discard(Digest digest) => File.Delete(PathOf(digest));

    /// <summary>Reads a whole blob, and deletes it if it has another digest by now.</summary>
    public bool DiscardIfDamaged(Digest digest)
    {
        using (var file = Open(digest))
        {
            if (file is null) return false;
            var hash = CryptographicOperations.HashData(new HashAlgorithmName(digest.Algorithm.ToUpperInvariant()), file);
            if (Convert.ToHexStringLower(hash) == digest.Hex) return false;
        }
        Discard(digest);
        return true;
    }

    string PathOf(Digest digest) => Path.Combine(blobs, digest.Algorithm, digest.Hex);

    void Publish(string written, Digest digest)
    {
        var directory = Path.Combine(blobs, digest.Algorithm);
        if (!Directory.Exists(directory))
        {
            OwnerOnly.CreateFolder(directory);
            foreach (var above in (string[])[blobs, Root, Path.GetDirectoryName(Path.GetFullPath(Root))!]) Posix.SyncFolder(above);
        }
        Durable.Move(written, PathOf(digest));
        Interlocked.Exchange(ref added, null)?.SetResult();
    }

    sealed class Holding(Dictionary<Digest, int> holds, Digest[] held) : IDisposable
    {
        public void Dispose()
        {
            lock (holds)
            {
                foreach (var digest in held)
                    if (--holds[digest] == 0) holds.Remove(digest);
                held = [];
            }
        }
    }
}
