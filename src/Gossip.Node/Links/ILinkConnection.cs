namespace Gossip.Node.Links;

/// <summary>Carries a link's frames in order. Its one sender and one receiver get an <see cref="IOException"/> at its end.</summary>
interface ILinkConnection : IDisposable
{
    /// <summary>The keys have changed or are nearly used up, so new streams need a new connection.</summary>
    bool IsOutdated => false;

    ValueTask SendAsync(ReadOnlyMemory<byte> frame);

    /// <summary>The next frame, which is valid until the next call.</summary>
    ValueTask<ReadOnlyMemory<byte>> ReceiveAsync();
}
