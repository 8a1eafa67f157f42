namespace Gossip.Core.Ports;

/// <summary>Why a stream could not carry a frame.</summary>
enum StreamFailure : byte
{
    /// <summary>The machine answered that nobody listens on that port: the node's process is gone.</summary>
    Refused,
    /// <summary>No answer in time, or no route. Says nothing about the process.</summary>
    Unreachable,
    /// <summary>The connection of <see cref="ITransport.Watch"/> was closed or reset, and the next one was refused.</summary>
    ResetAndRefused,
    /// <summary>The connection by which that peer watched this node was closed or reset without notice.</summary>
    WatcherReset,
}
