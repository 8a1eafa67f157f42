using System.Net.Sockets;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Streams;
using Gossip.Node.Transport;

namespace Gossip.Node;

enum SeedStatus { Accepted, ConnectionRefused, Unreachable, WrongKey, OtherTransport }

/// <summary>What one connection to a seed shows: whether a node listens there, with the same key, label and transport.</summary>
/// <param name="Error">The system's message, for a seed that is unreachable.</param>
readonly record struct SeedProbe(SeedStatus Status, string Error = "")
{
    /// <summary>A node with another key closes the connection at once. One with the same key responds, unless it is busy.</summary>
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    static readonly TimeSpan NoticeTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>The seed has sent something that only the same key and label can seal.</summary>
    public bool HasSameKey { get; private init; }

    /// <param name="transport">Already started.</param>
    public static async Task<SeedProbe> RunAsync(NetworkTransport transport, NodeAddress address, CancellationToken cancel)
    {
        var notice = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        transport.OtherTransportSeen += OnNotice;
        try
        {
            var probe = await ConnectAsync(transport, address, cancel).ConfigureAwait(false);
            if (probe.Status is SeedStatus.Accepted or SeedStatus.WrongKey) return probe;
            // A node with the other transport accepts no connection, but it responds to a datagram: here an envelope with no messages.
            transport.Send(address, new byte[Limits.EnvelopeHeader]);
            await notice.Task.WaitAsync(NoticeTimeout, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return notice.Task.IsCompleted ? new SeedProbe(SeedStatus.OtherTransport) { HasSameKey = true } : probe;
        }
        finally
        {
            transport.OtherTransportSeen -= OnNotice;
        }

        void OnNotice(NodeAddress from)
        {
            if (from == address) notice.TrySetResult();
        }
    }

    static async Task<SeedProbe> ConnectAsync(NetworkTransport transport, NodeAddress address, CancellationToken cancel)
    {
        try
        {
            // Every release responds to this request, which is about no pod.
            var request = new UsageQuestion([]);
            await using var session = await new PodCalls(transport.OpenSessionAsync).OpenAsync(address, request, cancel)
                .ConfigureAwait(false);
            await session.Result.WaitAsync(CloseTimeout, cancel).ConfigureAwait(false);
            return new SeedProbe(SeedStatus.Accepted) { HasSameKey = true };
        }
        catch (PodAccessException)
        {
            return new SeedProbe(SeedStatus.Accepted) { HasSameKey = true };
        }
        catch (TimeoutException)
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
