using System.Net;
using System.Net.Sockets;

namespace Gossip.Images.Registries;

/// <summary>
/// Connects to whichever address of a name answers first. .NET tries one after another, so on a network that drops IPv6 it would time
/// out before it came to IPv4. Source: RFC 8305.
/// </summary>
static class HappyEyeballs
{
    static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(300);

    public static async ValueTask<Stream> ConnectAsync(DnsEndPoint server, CancellationToken cancel)
    {
        var addresses = await Dns.GetHostAddressesAsync(server.Host, cancel).ConfigureAwait(false);
        var alternating = addresses.GroupBy(address => address.AddressFamily).SelectMany(family => family.Index())
            .OrderBy(one => one.Index);
        return await ConnectAsync(new Queue<IPEndPoint>(alternating.Select(one => new IPEndPoint(one.Item, server.Port))), cancel)
            .ConfigureAwait(false);
    }

    public static async Task<Stream> ConnectAsync(Queue<IPEndPoint> addresses, CancellationToken cancel)
    {
        using var losers = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var attempts = new List<Task<Stream>>();
        try
        {
            while (true)
            {
                if (addresses.TryDequeue(out var address)) attempts.Add(ConnectAsync(address, losers.Token));
                var next = Task.Delay(addresses.Count > 0 ? HeadStart : Timeout.InfiniteTimeSpan, losers.Token);
                var first = await Task.WhenAny([.. attempts, next]).ConfigureAwait(false);
                cancel.ThrowIfCancellationRequested();
                if (first is Task<Stream> ended && attempts.Remove(ended)
                    && (ended.IsCompletedSuccessfully || attempts.Count + addresses.Count == 0))
                    return await ended.ConfigureAwait(false);
            }
        }
        finally
        {
            await losers.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll((IEnumerable<Task>)attempts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var late in attempts.Where(attempt => attempt.IsCompletedSuccessfully)) late.Result.Dispose();
        }
    }

    static async Task<Stream> ConnectAsync(IPEndPoint address, CancellationToken cancel)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, cancel).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
