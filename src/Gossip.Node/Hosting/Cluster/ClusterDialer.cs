using System.Net;
using System.Net.Sockets;

namespace Gossip.Node.Cluster;

/// <summary>Opens connections to what the node's own tables say is behind a name. Thread-safe.</summary>
sealed class ClusterDialer(ReplicaPicker picker)
{
    /// <summary>On a request whose URL has been set to a replica's address.</summary>
    public static readonly HttpRequestOptionsKey<TimeSpan> ConnectTimeout = new("Gossip.ConnectTimeout");

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var asked = context.DnsEndPoint;
        var isRouted = context.InitialRequestMessage.Options.TryGetValue(ConnectTimeout, out var timeout);
        if (isRouted && IPAddress.TryParse(asked.Host, out var address))
            return await OpenAsync(new IPEndPoint(address, asked.Port), timeout, cancel).ConfigureAwait(false);
        return await ConnectAsync(asked, cancel).ConfigureAwait(false);
    }

    public async Task<Stream> ConnectAsync(DnsEndPoint asked, CancellationToken cancel)
    {
        if (await WakingCalls.ForAsync(picker, asked.Host, asked.Port, cancel).ConfigureAwait(false) is { } waking)
            return await waking.ConnectAsync(cancel).ConfigureAwait(false);
        if (await picker.FindAsync(asked.Host, asked.Port, cancel).ConfigureAwait(false) is not { } found)
            return await OpenAsync(asked, Timeout.InfiniteTimeSpan, cancel).ConfigureAwait(false);
        SocketException? error = null;
        for (var left = found.ToArray(); left.Length > 0;)
        {
            var replica = await picker.PickAsync(asked.Host, asked.Port, left, cancel).ConfigureAwait(false);
            try
            {
                return await OpenAsync(replica.At, GossipDiscoveryOptions.DefaultConnectTimeout, cancel).ConfigureAwait(false);
            }
            catch (SocketException failed)
            {
                picker.Failed(replica);
                (error, left) = (failed, Array.FindAll(left, other => other != replica));
            }
        }
        throw NoReplica(asked.Host, asked.Port, error);
    }

    public static HttpRequestException NoReplica(string host, int port, Exception? cause) =>
        new(HttpRequestError.ConnectionError, $"no replica of {host} is ready on port {port}", cause);

    /// <exception cref="SocketException">Also after the timeout.</exception>
    public static async Task<Stream> OpenAsync(EndPoint at, TimeSpan timeout, CancellationToken cancel) =>
        new NetworkStream(await OpenSocketAsync(at, timeout, cancel).ConfigureAwait(false), ownsSocket: true);

    /// <inheritdoc cref="OpenAsync"/>
    public static async Task<Socket> OpenSocketAsync(EndPoint at, TimeSpan timeout, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            await socket.ConnectAsync(at, limit.Token).ConfigureAwait(false);
            return socket;
        }
        catch (Exception error)
        {
            socket.Dispose();
            if (error is OperationCanceledException && !cancel.IsCancellationRequested)
                throw new SocketException((int)SocketError.TimedOut);
            throw;
        }
    }
}
