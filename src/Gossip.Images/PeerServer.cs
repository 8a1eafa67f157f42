using Gossip.Images.Peers;
using Gossip.Images.Pushed;

namespace Gossip.Images;

/// <summary>Serves the requests of other nodes' image stores.</summary>
sealed class PeerServer(BlobCopier copier, TrackerServer tracker, SecondCopy second)
{
    /// <summary>Apart, so that nodes which wait at a tracker never keep out the transfers that they wait for.</summary>
    const int MaxTracked = 128, MaxOthers = 32;

    int tracked, trackedInZone, others;

    public async Task ServeAsync(PeerChannel channel, CancellationToken cancel)
    {
        try
        {
            var request = await channel.ReceiveAsync(cancel).ConfigureAwait(false);
            var isTrack = request.Verb == PeerVerb.Track;
            try
            {
                var hasRoom = Interlocked.Increment(ref SessionsLike(request)) <= (isTrack ? MaxTracked : MaxOthers);
                await (hasRoom ? ServeAsync(request, channel, cancel) : channel.SendAsync(new PeerMessage(PeerVerb.Busy), cancel))
                    .ConfigureAwait(false);
            }
            catch (Exception failed) when (failed is PushException or InvalidDataException or IOException or UnauthorizedAccessException)
            {
                await channel.SendAsync(PeerMessage.Failure(failed.Message), cancel).ConfigureAwait(false);
            }
            finally
            {
                Interlocked.Decrement(ref SessionsLike(request));
            }
        }
        catch (PeerException)
        {
            // The other node went away.
        }
    }

    ref int SessionsLike(PeerMessage request)
    {
        if (request.Verb != PeerVerb.Track) return ref others;

        // A zone's nodes wait for one of them, which may need this node as the cluster's tracker.
        return ref request.Zone is null ? ref tracked : ref trackedInZone;
    }

    async Task ServeAsync(PeerMessage request, PeerChannel channel, CancellationToken cancel)
    {
        switch (request.Verb)
        {
            case PeerVerb.Get:
                await copier.SendAsync(BlobRequest.Of(request), channel, cancel).ConfigureAwait(false);
                break;
            case PeerVerb.Verify:
                await channel.SendAsync(PeerMessage.Done, cancel).ConfigureAwait(false);
                await copier.VerifyAsync(BlobRequest.Of(request).Digest).ConfigureAwait(false);
                break;
            case PeerVerb.Track when request.Node is { Length: > 0 } node:
                await tracker.ServeAsync(BlobRequest.Of(request), node, request.Zone, channel, cancel).ConfigureAwait(false);
                break;
            case PeerVerb.Hold:
                await second.ServeAsync(request, channel, cancel).ConfigureAwait(false);
                break;
            default:
                throw new InvalidDataException($"the request {request.Verb} is not supported");
        }
    }
}
