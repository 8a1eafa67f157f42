namespace Gossip.Core.Ports;

/// <summary>Why a stream could not carry a frame.</summary>
enum StreamFailure : byte
{
    /// <summary>The machine answered that nobody listens on that port: the node's process is gone.</summary>
    Refused,
    /// <summary>No answer in time, or no route. Says nothing about the process.</summary>
    Unreachable,
    /// <summary>The peer's kernel closed the connection of <see cref="ITransport.Watch"/>, and the next one was refused.</summary>
    ClosedAndRefused,
    /// <summary>Something in between closed the connection by which that peer watches this node, as if this process had ended.</summary>
    WatcherClosed,
}
