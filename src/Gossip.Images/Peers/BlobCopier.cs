using System.Buffers;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Images.Formats;
using Gossip.Images.Storage;
using Gossip.Node.Streams;

namespace Gossip.Images.Peers;

/// <summary>Both ends of copying one blob between two nodes.</summary>
/// <param name="has">Whether this node has the blob, from that registry.</param>
sealed class BlobCopier(ClusterLink cluster, BlobStore blobs, Func<BlobRequest, bool> has, Action<NodeNote> note)
{
    const int ChunkBytes = 64 * 1024;

    /// <summary>For one chunk. A node whose disk hangs still keeps its session alive.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);

    /// <summary>A blob was found damaged, and deleted.</summary>
    public event Action? Discarded;

    /// <summary>Asks the nodes in turn.</summary>
    /// <returns>Null if one had the blob; else what went wrong with each.</returns>
    public async Task<string?> TryCopyAsync(IEnumerable<NodeView> nodes, BlobRequest blob, Action<long>? progress, CancellationToken cancel)
    {
        List<string> errors = [];
        var peers = nodes.Where(node => node.Member.IsLive && node.Member.Name != cluster.Node).DistinctBy(node => node.Member.Id);
        foreach (var node in peers.OrderBy(node => !node.Member.IsReachable))
            try
            {
                await CopyAsync(node, blob, progress, cancel).ConfigureAwait(false);
                note(new NodeNote(NoteLevel.Debug, "BlobCopied", blob.Digest.ToString(), $"from node {node.Member.Name}"));
                return null;
            }
            catch (PeerException failed)
            {
                errors.Add($"node {node.Member.Name}: {failed.Message}");
            }
        return errors.Count == 0 ? "no other node is reachable" : string.Join("; ", errors.Take(3));
    }

    public async Task SendAsync(BlobRequest blob, PeerChannel channel, CancellationToken cancel)
    {
        await using var file = has(blob) ? blobs.Open(blob.Digest) : null;
        var response = file is null ? PeerMessage.Failure("it does not have the blob") : PeerMessage.Done with { Size = file.Length };
        await channel.SendAsync(response, cancel).ConfigureAwait(false);
        if (file is not null) await ReadAsync(file, chunk => channel.SendAsync(chunk, cancel)).ConfigureAwait(false);
    }

    /// <summary>Deletes this node's copy if it is damaged, so that it is fetched again.</summary>
    public async Task VerifyAsync(Digest digest)
    {
        await using var file = blobs.Open(digest);
        if (file is null) return;
        using var hash = Digest.CreateHash(digest.Algorithm);
        await ReadAsync(file, chunk =>
        {
            hash.AppendData(chunk.Span);
            return ValueTask.CompletedTask;
        }).ConfigureAwait(false);
        if (Digest.Of(hash) == digest) return;
        blobs.Discard(digest);
        note(new NodeNote(NoteLevel.Warning, "BlobDamaged", digest.ToString(), "it was damaged on this node's disk, and is deleted"));
        Discarded?.Invoke();
    }

    async Task CopyAsync(NodeView node, BlobRequest blob, Action<long>? progress, CancellationToken cancel)
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var buffer = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            stall.CancelAfter(StallTimeout);
            var (channel, response) = await PeerChannel.CallAsync(cluster, node, blob.ToMessage(PeerVerb.Get), stall.Token)
                .ConfigureAwait(false);
            await using var _ = channel.ConfigureAwait(false);
            if (response.Size > blob.MaxSize) throw new InvalidDataException($"{blob.Digest} is larger than {blob.MaxSize} bytes");
            using var writer = blobs.Create(blob.Digest.Algorithm);
            while (writer.Length < response.Size)
            {
                var chunk = buffer.AsMemory(0, (int)Math.Min(ChunkBytes, response.Size - writer.Length));
                stall.CancelAfter(StallTimeout);
                await channel.ReceiveAsync(chunk, stall.Token).ConfigureAwait(false);
                await writer.WriteAsync(chunk, cancel).ConfigureAwait(false);
                progress?.Invoke(writer.Length);
            }
            await writer.CommitAsync(blob.Digest, cancel).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerException($"it sent nothing for {StallTimeout.TotalSeconds} s");
        }
        catch (InvalidDataException wrong)
        {
            note(new NodeNote(NoteLevel.Warning, "BlobRejected", node.Member.Name, wrong.Message));
            _ = ReportDamageAsync(node, blob);
            throw new PeerException(wrong.Message, wrong);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    async Task ReportDamageAsync(NodeView node, BlobRequest blob)
    {
        try
        {
            using var timeout = new CancellationTokenSource(StallTimeout);
            var (channel, _) = await PeerChannel.CallAsync(cluster, node, blob.ToMessage(PeerVerb.Verify), timeout.Token)
                .ConfigureAwait(false);
            await channel.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is PeerException or OperationCanceledException)
        {
            // The next node that gets the damaged blob reports it again.
        }
    }

    static async Task ReadAsync(FileStream file, Func<ReadOnlyMemory<byte>, ValueTask> take)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            while (file.Read(buffer) is > 0 and var read) await take(buffer.AsMemory(0, read)).ConfigureAwait(false);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
