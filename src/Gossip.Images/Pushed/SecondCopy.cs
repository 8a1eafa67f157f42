using System.Collections.Immutable;
using Gossip.Core.Images;
using Gossip.Core.View;
using Gossip.Images.Formats;
using Gossip.Images.Peers;
using Gossip.Images.Storage;
using Gossip.Node.Streams;

namespace Gossip.Images.Pushed;

/// <summary>Both ends of having another node hold a pushed manifest: see <see cref="PeerVerb.Hold"/>.</summary>
sealed class SecondCopy(ClusterLink cluster, BlobStore blobs, CatalogStore records, PushedBlobs content)
{
    const int MaxCandidates = 4;

    /// <summary>For the records to reach the other node.</summary>
    static readonly TimeSpan RecordTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Copies the blobs first and writes the records then, so a push that fails leaves no image with one copy.</summary>
    /// <param name="writeRecords">Takes the holders.</param>
    public async Task StoreAsync(
        PushedManifest manifest, string[] tags, Func<ImmutableArray<string>, Task> writeRecords, CancellationToken cancel)
    {
        var catalog = await records.LookAsync(cancel).ConfigureAwait(false);
        if (!ImageCopies.NeedsSecond(catalog.View.Nodes, cluster.Node))
        {
            await writeRecords([cluster.Node]).ConfigureAwait(false);
            return;
        }
        var copies = catalog.CopiesOf(catalog.Find(manifest.Repository, manifest.Digest) ?? manifest);
        List<string> errors = [];
        var others = copies.Live.Concat(copies.Candidates).Where(node => node.Member.Name != cluster.Node);
        foreach (var node in others.OrderBy(node => !node.Member.IsReachable).Take(MaxCandidates))
            try
            {
                await using var channel = await AskToHoldAsync(node, manifest, tags, cancel).ConfigureAwait(false);
                await writeRecords([cluster.Node, node.Member.Name]).ConfigureAwait(false);
                await channel.SendAsync(PeerMessage.Done, cancel).ConfigureAwait(false);
                await channel.ExpectDoneAsync(cancel).ConfigureAwait(false);
                return;
            }
            catch (PeerException failed)
            {
                errors.Add($"node {node.Member.Name}: {failed.Message}");
            }
        throw new PushException(PushError.Unavailable, "a pushed image is kept on two nodes, and no second node could take it"
            + (errors.Count > 0 ? $" ({string.Join("; ", errors)})"
                : ". Start another node, or remove those that are gone for good with: kubectl delete node NAME"));
    }

    /// <summary>Returns when the node has all blobs. It keeps them from collection until the channel is disposed.</summary>
    /// <exception cref="PeerException">It does not.</exception>
    public async Task<PeerChannel> AskToHoldAsync(NodeView node, PushedManifest manifest, string[] tags, CancellationToken cancel)
    {
        var request = new PeerMessage(PeerVerb.Hold)
        {
            Repository = manifest.Repository,
            Digest = manifest.Digest.ToString(),
            Size = manifest.Descriptor.Size,
            Tags = [.. tags],
        };
        return (await PeerChannel.CallAsync(cluster, node, request, cancel).ConfigureAwait(false)).Channel;
    }

    public async Task ServeAsync(PeerMessage request, PeerChannel channel, CancellationToken cancel)
    {
        var (repository, digest) = (request.Repository ?? "", Digest.Parse(request.Digest));
        var sender = (await cluster.LookAsync(cancel).ConfigureAwait(false)).Nodes.Where(node => node.Member.Name == request.Node);
        using var manifestHold = blobs.Hold(digest);
        await content.FetchAsync(sender, new Descriptor("", digest, request.Size), cancel).ConfigureAwait(false);
        var manifest = PushedManifest.Of(
            repository, Manifest.Parse(blobs.Read(digest) ?? throw new IOException($"{digest} was damaged"), digest.Algorithm));
        using var hold = blobs.Hold(manifest.Blobs.Select(blob => blob.Digest));
        foreach (var blob in manifest.Blobs) await content.FetchAsync(sender, blob, cancel).ConfigureAwait(false);
        await channel.SendAsync(PeerMessage.Done, cancel).ConfigureAwait(false);
        await channel.ExpectDoneAsync(cancel).ConfigureAwait(false);
        var isRecorded = await AwaitRecordsAsync(manifest, request.Tags ?? [], cancel).ConfigureAwait(false);
        await channel.SendAsync(isRecorded ? PeerMessage.Done : PeerMessage.Failure("the image's records did not reach it"), cancel)
            .ConfigureAwait(false);
    }

    async Task<bool> AwaitRecordsAsync(PushedManifest manifest, ImmutableArray<string> tags, CancellationToken cancel)
    {
        var repository = manifest.Repository;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(RecordTimeout);
        try
        {
            // A tag may have moved on already, so any value of it will do once its home nodes have been asked.
            foreach (var tag in tags)
                await records.RefreshAsync(ImageRecords.TagName(repository, tag), timeout.Token).ConfigureAwait(false);
            var catalog = await records.RefreshAsync(ImageRecords.ManifestName(repository, manifest.Digest), timeout.Token)
                .ConfigureAwait(false);
            while (catalog.Find(repository, manifest.Digest) is null || tags.Any(tag => catalog.FindTag(repository, tag) is null))
                catalog = await records.NextAsync(catalog, timeout.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }
    }
}
