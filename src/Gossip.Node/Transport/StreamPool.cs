using System.Collections.Concurrent;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport;

/// <summary>One <see cref="StreamToPeer"/> for each address, from its first frame until it is idle. Thread-safe.</summary>
sealed class StreamPool(Func<NodeAddress, StreamToPeer> create)
{
    readonly ConcurrentDictionary<NodeAddress, StreamToPeer> streams = [];

    /// <param name="stop">Ends the stream, if this frame starts one.</param>
    /// <returns>False if the stream's queue is full.</returns>
    public bool TrySend(NodeAddress to, ReadOnlySpan<byte> frame, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var stream = streams.GetValueOrDefault(to) ?? Start(to, stop);
            var queued = stream.TryQueue(frame);
            if (queued != StreamToPeer.Queued.Closed) return queued == StreamToPeer.Queued.Yes;
            streams.TryRemove(KeyValuePair.Create(to, stream)); // It was idle too long.
        }
        return true;
    }

    /// <summary>Whether a frame for this address has been neither written nor lost yet.</summary>
    public bool IsBusy(NodeAddress to) => streams.GetValueOrDefault(to) is { IsBusy: true };

    public void Clear() => streams.Clear();

    StreamToPeer Start(NodeAddress to, CancellationToken stop)
    {
        var created = create(to);
        var stream = streams.GetOrAdd(to, created);
        if (stream != created) return stream;
        _ = Task.Run(async () =>
        {
            await stream.RunAsync(stop).ConfigureAwait(false);
            streams.TryRemove(KeyValuePair.Create(to, stream));
        }, CancellationToken.None);
        return stream;
    }
}
