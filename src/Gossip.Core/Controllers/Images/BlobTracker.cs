namespace Gossip.Core.Images;

/// <summary>One node's wish for one blob. It lasts from <see cref="BlobTracker.Begin"/> to <see cref="BlobTracker.End"/>.</summary>
sealed class BlobTransfer(string blob, string node)
{
    public string Blob => blob;
    public string Node => node;

    /// <summary>The node to copy from, <see cref="BlobTracker.Origin"/>, or null while it waits.</summary>
    public string? Source { get; set; }
}

/// <summary>
/// Tells nodes where to get the blobs that this node tracks. While no node holds a blob, one goes to its origin and the others wait.
/// Each that finishes becomes a source, so the copies spread as a tree. Nothing is stored: a tracker that forgets costs one more download.
/// </summary>
/// <param name="assign">Called when a transfer has been given a source.</param>
sealed class BlobTracker(Action<BlobTransfer> assign)
{
    /// <summary>The registry, or the nodes that keep a pushed image.</summary>
    public const string Origin = "";

    /// <summary>Of one blob from one holder. More would only share the same link.</summary>
    public const int MaxUploads = 2;

    /// <summary>Blobs whose holders are remembered while nobody asks for them, and how many holders of each.</summary>
    public const int MaxIdleBlobs = 4096, MaxIdleHolders = 8;

    sealed class Swarm
    {
        /// <summary>The latest is last.</summary>
        public List<string> Holders { get; } = [];

        /// <summary>In order of arrival.</summary>
        public List<BlobTransfer> Transfers { get; } = [];

        /// <summary>Its place among the blobs that nobody asks for.</summary>
        public LinkedListNode<string>? Idle { get; set; }
    }

    readonly Dictionary<string, Swarm> swarms = new(StringComparer.Ordinal); // looked up only
    readonly LinkedList<string> idle = [];

    public void Begin(BlobTransfer transfer)
    {
        if (!swarms.TryGetValue(transfer.Blob, out var swarm)) swarms.Add(transfer.Blob, swarm = new Swarm());
        if (swarm.Idle is { } place) idle.Remove(place);
        swarm.Idle = null;
        swarm.Holders.Remove(transfer.Node);
        swarm.Transfers.Add(transfer);
        AssignWaiting(swarm);
    }

    /// <summary>The peer was silent, had lost the blob or sent other bytes. No node is sent to it again.</summary>
    public void Retry(BlobTransfer transfer)
    {
        var swarm = swarms[transfer.Blob];
        if (transfer.Source is { } failed) swarm.Holders.Remove(failed);
        transfer.Source = null;
        AssignWaiting(swarm);
    }

    /// <param name="hasBlob">False if the node gave up or went away.</param>
    public void End(BlobTransfer transfer, bool hasBlob)
    {
        var swarm = swarms[transfer.Blob];
        swarm.Transfers.Remove(transfer);
        if (hasBlob && !swarm.Holders.Contains(transfer.Node)) swarm.Holders.Add(transfer.Node);
        AssignWaiting(swarm);
        if (swarm.Transfers.Count > 0) return;
        swarm.Holders.RemoveRange(0, Math.Max(0, swarm.Holders.Count - MaxIdleHolders));
        swarm.Idle = idle.AddLast(transfer.Blob);
        if (idle.Count <= MaxIdleBlobs) return;
        swarms.Remove(idle.First!.Value);
        idle.RemoveFirst();
    }

    void AssignWaiting(Swarm swarm)
    {
        var uploads = swarm.Transfers.Select(transfer => transfer.Source).OfType<string>().CountBy(source => source).ToDictionary();
        foreach (var transfer in swarm.Transfers.Where(transfer => transfer.Source is null))
        {
            // Of equally busy holders the latest, which is the least likely to have died or removed the blob since.
            var source = swarm.Holders.Count > 0 ? Enumerable.Reverse(swarm.Holders).MinBy(uploads.GetValueOrDefault)! : Origin;
            var count = uploads.GetValueOrDefault(source);
            if (count >= (source == Origin ? 1 : MaxUploads)) return;
            uploads[source] = count + 1;
            transfer.Source = source;
            assign(transfer);
        }
    }
}
