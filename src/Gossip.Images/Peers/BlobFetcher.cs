using Gossip.Core.Images;
using Gossip.Core.View;
using Gossip.Node.Streams;

namespace Gossip.Images.Peers;

/// <summary>Gets a blob from the source that its tracker names: another node, or else its origin. Once, however many pods wait.</summary>
sealed class BlobFetcher(ClusterLink cluster, BlobCopier copier, BlobOrigins origins, TrackerServer ownTracker)
{
    /// <summary>If this many trackers are silent, the node goes to the origin by itself.</summary>
    const int MaxTrackers = 2;

    readonly Dictionary<string, Task> fetching = new(StringComparer.Ordinal);

    /// <param name="fromOrigin">Stores the blob, or throws.</param>
    public async Task FetchAsync(BlobRequest blob, Func<Task> fromOrigin, Action<long>? progress, CancellationToken cancel)
    {
        var mine = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (true)
        {
            Task? other;
            lock (fetching)
                if (!fetching.TryGetValue(blob.Key, out other)) fetching.Add(blob.Key, mine.Task);
            if (other is null) break;
            await other.WaitAsync(cancel).ConfigureAwait(false);
        }
        try
        {
            if (origins.Has(blob)) return;
            var nodes = (await cluster.LookAsync(cancel).ConfigureAwait(false)).Nodes;
            foreach (var tracker in ImageNodes.Ranked(nodes, blob.Key).Where(node => node.Member.IsReachable).Take(MaxTrackers))
                if (await TryFetchAsync(tracker, blob, fromOrigin, progress, cancel).ConfigureAwait(false)) return;
            await fromOrigin().ConfigureAwait(false);
            origins.Add(blob);
        }
        finally
        {
            lock (fetching) fetching.Remove(blob.Key);
            mine.SetResult();
        }
    }

    /// <returns>False if the tracker failed before the blob was here.</returns>
    async Task<bool> TryFetchAsync(
        NodeView tracker, BlobRequest blob, Func<Task> fromOrigin, Action<long>? progress, CancellationToken cancel)
    {
        var hasBlob = false;
        try
        {
            // Behind NAT, a node may not reach its own address.
            var (channel, source) = await (tracker.Member.Name == cluster.Node
                ? PeerChannel.CallLocallyAsync((served, gone) => ownTracker.ServeAsync(blob, cluster.Node, served, gone), cancel)
                : PeerChannel.CallAsync(cluster, tracker, blob.ToMessage(PeerVerb.Track), cancel)).ConfigureAwait(false);
            await using var _ = channel.ConfigureAwait(false);
            while (source.Node is { } name and not BlobTracker.Origin)
            {
                var peer = (await cluster.LookAsync(cancel).ConfigureAwait(false)).Nodes
                    .Where(node => node.Member.Name == name && node.Member.IsReachable);
                hasBlob = await copier.TryCopyAsync(peer, blob, progress, cancel).ConfigureAwait(false) is null;
                if (hasBlob) break;
                await channel.SendAsync(new PeerMessage(PeerVerb.Failed), cancel).ConfigureAwait(false);
                source = await channel.ReceiveAsync(cancel).ConfigureAwait(false);
            }
            if (!hasBlob) await fromOrigin().ConfigureAwait(false);
            hasBlob = true;
            origins.Add(blob);
            await channel.SendAsync(PeerMessage.Done, cancel).ConfigureAwait(false);
            // Closing first could overtake the message, and the tracker would take this node for failed.
            await channel.ExpectDoneAsync(cancel).ConfigureAwait(false);
        }
        catch (PeerException)
        {
            // The next tracker takes over.
        }
        return hasBlob;
    }
}
