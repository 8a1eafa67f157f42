using System.Threading.Channels;
using Gossip.Core.Images;

namespace Gossip.Images.Peers;

/// <summary>Drives this node's <see cref="BlobTracker"/>. A transfer ends with its session, so a dead node holds nobody up.</summary>
sealed class TrackerServer
{
    readonly Lock gate = new();
    readonly Dictionary<BlobTransfer, ChannelWriter<string>> sources = [];
    readonly BlobTracker tracker;

    public TrackerServer() => tracker = new BlobTracker(transfer => sources[transfer].TryWrite(transfer.Source!));

    /// <param name="zone">Null to track the blob for the whole cluster.</param>
    public async Task ServeAsync(BlobRequest blob, string node, string? zone, PeerChannel channel, CancellationToken cancel)
    {
        var key = zone is null ? blob.Key : $"{blob.Key} {zone}";
        var (transfer, assigned, hasBlob) = (new BlobTransfer(key, node), Channel.CreateUnbounded<string>(), false);
        lock (gate)
        {
            sources.Add(transfer, assigned.Writer);
            tracker.Begin(transfer);
        }
        try
        {
            while (true)
            {
                var source = await assigned.Reader.ReadAsync(cancel).ConfigureAwait(false);
                await channel.SendAsync(new PeerMessage(PeerVerb.Source) { Node = source }, cancel).ConfigureAwait(false);
                hasBlob = (await channel.ReceiveAsync(cancel).ConfigureAwait(false)).Verb == PeerVerb.Done;
                if (hasBlob) break;
                lock (gate) tracker.Retry(transfer);
            }
        }
        finally
        {
            lock (gate)
            {
                tracker.End(transfer, hasBlob);
                sources.Remove(transfer);
            }
        }
        await channel.SendAsync(PeerMessage.Done, cancel).ConfigureAwait(false);
    }
}
