using System.Threading.Channels;
using Gossip.Node.Streams;

namespace Gossip.Node.Links;

/// <summary>One end of a connection within the process: from a host to itself, or between the hosts of a test cluster.</summary>
sealed class MemoryLinkConnection(Channel<byte[]> incoming, Channel<byte[]> outgoing) : ILinkConnection
{
    public static (MemoryLinkConnection Client, MemoryLinkConnection Server) CreatePair()
    {
        // The windows of the link's streams bound both.
        var up = Channel.CreateUnbounded<byte[]>();
        var down = Channel.CreateUnbounded<byte[]>();
        return (new(down, up), new(up, down));
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> frame)
    {
        outgoing.Writer.TryWrite(frame.ToArray());
        return ValueTask.CompletedTask;
    }

    public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync() =>
        await incoming.Reader.WaitToReadAsync().ConfigureAwait(false) && incoming.Reader.TryRead(out var frame)
            ? frame
            : throw new ConnectionLost("the other host closed the connection");

    public void Dispose()
    {
        incoming.Writer.TryComplete();
        outgoing.Writer.TryComplete();
    }
}
