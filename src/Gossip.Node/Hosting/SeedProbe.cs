using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Streams;
using Gossip.Node.Transport;

namespace Gossip.Node;

enum SeedStatus { Accepted, ConnectionRefused, Unreachable, WrongKey }

/// <summary>What one TCP connection to a seed shows: whether a node listens there, and whether it has the same key and label.</summary>
/// <param name="Error">The system's message, for a seed that is unreachable.</param>
readonly record struct SeedProbe(SeedStatus Status, string Error = "")
{
    /// <summary>A node with another key closes the connection at once. One with the same key waits longer for a request.</summary>
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    public static async Task<SeedProbe> RunAsync(SocketTransport transport, NodeAddress address, CancellationToken cancel)
    {
        try
        {
            using var session = await transport.OpenSessionAsync(address, cancel).ConfigureAwait(false);
            var (_, reject) = await session.ReceiveAsync(CloseTimeout).ConfigureAwait(false);
            return new SeedProbe(reject == Reject.None ? SeedStatus.Accepted : SeedStatus.WrongKey);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new SeedProbe(SeedStatus.Accepted);
        }
        catch (ConnectionLost lost) when (lost.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            return new SeedProbe(SeedStatus.ConnectionRefused);
        }
        catch (ConnectionLost lost) when (lost.InnerException is not null)
        {
            return new SeedProbe(SeedStatus.Unreachable, lost.Message);
        }
        catch (Exception closed) when (closed is ConnectionLost or IOException or SocketException)
        {
            return new SeedProbe(SeedStatus.WrongKey);
        }
    }
}
