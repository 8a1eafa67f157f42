using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Volumes.Peers;

namespace Gossip.Volumes.Replication;

/// <summary>
/// Finds the address at which a new replica daemon must listen for its owner: the node's own, or else its address in the pod network,
/// which crosses NAT. The replica's node listens at both for a moment, and the owner tries them. Either way the kernel carries the
/// volume's writes, so a node's restart does not interrupt them.
/// </summary>
static class PathProbe
{
    /// <summary>Keys of the request that asks for a probe, and of the message that begins it. Earlier releases ignore the first.</summary>
    public const string Requested = "probe", Offers = "offers";

    /// <summary>Two homes can use the same private address, so the listener identifies itself with a token.</summary>
    const int TokenBytes = 16;

    /// <summary>Several full-size packets, which a path with a broken MTU drops.</summary>
    const int PayloadBytes = 8192;

    const string NeedsPodNetwork = "A node behind NAT needs the pod network: test it with 'gossip net check'";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>How much slower the first address may be. It covers one lost SYN, which is sent again after 1 s.</summary>
    static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1.5);

    /// <summary>The replica's side.</summary>
    /// <param name="pods">Null if the node has no pod range.</param>
    /// <returns>The address that the owner has chosen.</returns>
    public static async Task<IPAddress> OfferAsync(IPAddress own, IPAddress? pods, VolumeChannel owner, CancellationToken cancel)
    {
        using var direct = await DataPath.TryListenAsync(own);
        using var overPods = pods is null ? null : await DataPath.TryListenAsync(pods);
        Socket[] listeners = [.. ((Socket?[])[direct, overPods]).OfType<Socket>()];
        if (listeners.Length == 0)
            throw new VolumeException($"it cannot listen at {own} on any of the ports {DataPath.FirstPort} to {DataPath.LastPort}. "
                + $"Free one, if the machine has that address. {NeedsPodNetwork}");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var token = RandomNumberGenerator.GetBytes(TokenBytes);
        var accepting = Task.WhenAll(listeners.Select(listener => AcceptAsync(listener, token, end.Token)));
        try
        {
            JsonArray offers = [.. listeners.Select(listener => (JsonNode)$"{listener.LocalEndPoint}")];
            await owner.WriteAsync(new() { [Offers] = offers, ["token"] = Convert.ToHexString(token) }, cancel);
            var chosen = (string?)(await owner.ReadAsync(cancel))["chosen"];
            return listeners.FirstOrDefault(listener => $"{listener.LocalEndPoint}" == chosen)?.LocalEndPoint is IPEndPoint at
                ? at.Address
                : throw new VolumeException($"the owner chose the address {chosen}, which was not offered");
        }
        finally
        {
            await end.CancelAsync();
            await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The owner's side.</summary>
    /// <param name="offer">The replica's message with the <see cref="Offers"/>.</param>
    /// <exception cref="VolumeException">No address can be reached.</exception>
    public static async Task ChooseAsync(JsonObject offer, VolumeChannel replica, CancellationToken cancel)
    {
        IPEndPoint[] offers = [.. offer[Offers]!.AsArray().Select(one => IPEndPoint.Parse((string)one!))];
        var token = Convert.FromHexString((string)offer["token"]!);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        end.CancelAfter(Timeout);
        var attempts = Array.ConvertAll(offers, at => TryAsync(at, token, end.Token));
        var isAnyReached = await await Task.WhenAny(attempts);
        if (isAnyReached) await Task.WhenAny(attempts[0], Task.Delay(HeadStart, end.Token));
        else await Task.WhenAll(attempts);
        await end.CancelAsync();
        var chosen = Array.IndexOf(await Task.WhenAll(attempts), true);
        cancel.ThrowIfCancellationRequested();
        if (chosen < 0)
            throw new VolumeException($"cannot connect to {string.Join(" or ", offers.AsEnumerable())}: allow the TCP ports "
                + $"{DataPath.FirstPort} to {DataPath.LastPort}. {NeedsPodNetwork}");
        await replica.WriteAsync(new() { ["chosen"] = $"{offers[chosen]}" }, cancel);
    }

    static async Task<bool> TryAsync(IPEndPoint at, byte[] token, CancellationToken cancel)
    {
        try
        {
            using var socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(at, cancel);
            await using var stream = new NetworkStream(socket);
            var shown = new byte[token.Length];
            await stream.ReadExactlyAsync(shown, cancel);
            if (!shown.AsSpan().SequenceEqual(token)) return false;
            await stream.WriteAsync(new byte[PayloadBytes], cancel);
            await stream.ReadExactlyAsync(new byte[1], cancel);
            return true;
        }
        catch (Exception failed) when (failed is SocketException or IOException or OperationCanceledException)
        {
            return false;
        }
    }

    static async Task AcceptAsync(Socket listener, byte[] token, CancellationToken cancel)
    {
        // Only the owner is expected. The limit keeps a port scan from using up descriptors.
        const int MaxCallers = 16;
        for (var caller = 0; caller < MaxCallers; caller++) _ = RespondAsync(await listener.AcceptAsync(cancel), token, cancel);
    }

    static async Task RespondAsync(Socket caller, byte[] token, CancellationToken cancel)
    {
        using var _ = caller;
        try
        {
            await using var stream = new NetworkStream(caller);
            await stream.WriteAsync(token, cancel);
            await stream.ReadExactlyAsync(new byte[PayloadBytes], cancel);
            await stream.WriteAsync(new byte[1], cancel);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The owner has chosen, or this was somebody else.
        }
    }
}
