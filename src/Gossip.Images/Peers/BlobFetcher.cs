using Gossip.Core.Images;
using Gossip.Core.Tables.Topology;
using Gossip.Core.View;
using Gossip.Node.Streams;

namespace Gossip.Images.Peers;

/// <summary>
/// Gets a blob from the source that its tracker names: another node, or else its origin. Once, however many pods wait. A node with a zone
/// asks its zone's tracker, for which the rest of the cluster is the origin. So one node at a time brings a blob into the zone.
/// </summary>
/// <param name="holdersOf">The nodes that are listed as holding a blob. No tracker knows those.</param>
sealed class BlobFetcher(
    ClusterLink cluster, BlobCopier copier, BlobOrigins origins, TrackerServer ownTracker,
    Func<ClusterView, BlobRequest, IEnumerable<NodeView>> holdersOf)
{
    /// <summary>If this many trackers are silent, the node goes to the origin by itself.</summary>
    const int MaxTrackers = 2;

    /// <summary>Asked before a blob is brought into a zone. Each costs a session on the local network.</summary>
    const int MaxNeighbours = 16;

    readonly Dictionary<string, Task> fetching = new(StringComparer.Ordinal);

    /// <param name="fromOrigin">Stores the blob, or throws.</param>
    public Task FetchAsync(BlobRequest blob, Func<Task> fromOrigin, Action<long>? progress, CancellationToken cancel) =>
        FetchInZoneAsync(blob, () => FetchTrackedAsync(zone: null, blob, fromOrigin, progress, cancel), progress, cancel);

    /// <param name="fromOutside">Stores the blob, or throws. It is called unless a node of this zone has the blob.</param>
    public async Task FetchInZoneAsync(BlobRequest blob, Func<Task> fromOutside, Action<long>? progress, CancellationToken cancel)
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
            var view = await cluster.LookAsync(cancel).ConfigureAwait(false);
            var self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self);
            if (self?.Labels[Siblings.ZoneLabel] is { Length: > 0 } zone)
                await FetchTrackedAsync(zone, blob, () => BringIntoZoneAsync(zone), progress, cancel).ConfigureAwait(false);
            else await fromOutside().ConfigureAwait(false);
        }
        finally
        {
            lock (fetching) fetching.Remove(blob.Key);
            mine.SetResult();
        }

        // A tracker knows neither the copies of a push, nor what was fetched before it took over.
        async Task BringIntoZoneAsync(string zone)
        {
            var view = await cluster.LookAsync(cancel).ConfigureAwait(false);
            var likely = holdersOf(view, blob).Concat(ImageNodes.Ranked(view.Nodes, blob.Key));
            var neighbours = likely.Where(node => IsIn(zone, node) && node.Member.IsReachable).Take(MaxNeighbours);
            if (await copier.TryCopyAsync(neighbours, blob, progress, cancel).ConfigureAwait(false) is not null)
                await fromOutside().ConfigureAwait(false);
        }
    }

    static bool IsIn(string zone, NodeView node) => Siblings.ZoneOf(node.Labels) == zone;

    /// <param name="zone">Null for the cluster's tracker.</param>
    async Task FetchTrackedAsync(string? zone, BlobRequest blob, Func<Task> fromOrigin, Action<long>? progress, CancellationToken cancel)
    {
        var nodes = (await cluster.LookAsync(cancel).ConfigureAwait(false)).Nodes
            .Where(node => zone is null || IsIn(zone, node));
        foreach (var tracker in ImageNodes.Ranked(nodes, blob.Key).Where(node => node.Member.IsReachable).Take(MaxTrackers))
            if (await TryFetchAsync(tracker, zone, blob, fromOrigin, progress, cancel).ConfigureAwait(false)) return;
        await fromOrigin().ConfigureAwait(false);
        origins.Add(blob);
    }

    /// <returns>False if the tracker failed before the blob was here.</returns>
    async Task<bool> TryFetchAsync(
        NodeView tracker, string? zone, BlobRequest blob, Func<Task> fromOrigin, Action<long>? progress, CancellationToken cancel)
    {
        var hasBlob = false;
        try
        {
            var request = blob.ToMessage(PeerVerb.Track) with { Zone = zone };

            // Behind NAT, a node may not reach its own address.
            var (channel, source) = await (tracker.Member.Name == cluster.Node
                ? PeerChannel.CallLocallyAsync((served, gone) => ownTracker.ServeAsync(blob, cluster.Node, zone, served, gone), cancel)
                : PeerChannel.CallAsync(cluster, tracker, request, cancel)).ConfigureAwait(false);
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
