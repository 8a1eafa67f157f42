using Gossip.Images.Storage;

namespace Gossip.Registry;

/// <summary>The uploads that are open on this node. They end with the process. Thread-safe.</summary>
sealed class Uploads(TimeProvider time) : IDisposable
{
    /// <summary>Each may hold a file open. Docker sends five layers at once, and the .NET SDK all layers of an image.</summary>
    public const int MaxOpen = 1024, MaxPerUser = 256;

    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(15);

    readonly Dictionary<string, Upload> open = new(StringComparer.Ordinal);

    /// <summary>One request at a time has an upload, from its start or resumption until <see cref="Release"/>.</summary>
    public sealed class Upload(string repository, string user, string algorithm)
    {
        public string Id { get; } = Guid.NewGuid().ToString();
        public string Repository => repository;
        public string User => user;
        public string Algorithm => algorithm;

        /// <summary>Made with the first byte: clients abandon the upload that a refused mount opens.</summary>
        public BlobWriter? Writer { get; set; }

        public long Length => Writer?.Length ?? 0;

        /// <summary>It was completed or cancelled, or cannot go on.</summary>
        public bool HasEnded { get; set; }

        internal SemaphoreSlim Turn { get; } = new(0);
        internal ITimer? Expiry { get; set; }
        internal long StartedAt { get; init; }
    }

    public Upload Start(string repository, string user, string algorithm)
    {
        lock (open)
        {
            Upload[] own = [.. open.Values.Where(each => each.User == user)];
            if (own.Length >= MaxPerUser && !TryDropUnused(own))
                throw RegistryError.TooManyRequests($"{user} has {MaxPerUser} open uploads on this node: finish or cancel some");
            if (open.Count >= MaxOpen && !TryDropUnused(open.Values))
                throw RegistryError.TooManyRequests($"this node has {MaxOpen} open uploads: try again later, or push to another node");
            var upload = new Upload(repository, user, algorithm) { StartedAt = time.GetTimestamp() };
            return open[upload.Id] = upload;
        }
    }

    /// <summary>Waits for the request that has it, which may be one whose connection has just broken.</summary>
    public async Task<Upload> ResumeAsync(string id, string repository, string user, CancellationToken cancel)
    {
        Upload? upload;
        lock (open) upload = open.GetValueOrDefault(id);
        if (upload is not null && upload.Repository == repository && upload.User == user)
        {
            await upload.Turn.WaitAsync(cancel);
            upload.Expiry?.Dispose();
            if (!upload.HasEnded) return upload;
            upload.Turn.Release();
        }
        throw RegistryError.UploadUnknown(
            $"the upload has ended, was idle for {IdleTimeout.TotalMinutes:0} minutes, or was started on another node: push again");
    }

    public void Release(Upload upload)
    {
        upload.Expiry?.Dispose();
        if (upload.HasEnded)
        {
            lock (open) open.Remove(upload.Id);
            upload.Writer?.Dispose();
        }
        else upload.Expiry = time.CreateTimer(_ => TryDrop(upload), null, IdleTimeout, Timeout.InfiniteTimeSpan);
        upload.Turn.Release();
    }

    public void Dispose()
    {
        lock (open)
            foreach (var upload in open.Values.ToArray()) TryDrop(upload);
    }

    bool TryDropUnused(IEnumerable<Upload> among) => among.Where(each => each.Writer is null).OrderBy(each => each.StartedAt).Any(TryDrop);

    bool TryDrop(Upload upload)
    {
        if (!upload.Turn.Wait(0)) return false;
        var isOpen = !upload.HasEnded;
        upload.HasEnded = true;
        if (isOpen) Release(upload);
        else upload.Turn.Release();
        return isOpen;
    }
}
