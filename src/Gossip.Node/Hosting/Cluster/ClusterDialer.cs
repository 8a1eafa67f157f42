using System.Net;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;

namespace Gossip.Node.Cluster;

/// <summary>The connect callback of a host app's HTTP handlers. Thread-safe.</summary>
sealed class ClusterDialer(ClusterNames names)
{
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var asked = context.DnsEndPoint;
        var isRouted = context.InitialRequestMessage.Options.TryGetValue(Dialer.ConnectTimeout, out var timeout);
        if (isRouted && IPAddress.TryParse(asked.Host, out var address))
            return await Dialer.OpenAsync(new IPEndPoint(address, asked.Port), timeout, cancel).ConfigureAwait(false);
        if (await names.CallAsync(asked.Host, asked.Port, ServiceLoad.OneConnection, cancel).ConfigureAwait(false) is not { } call)
            return await Dialer.OpenAsync(asked, Timeout.InfiniteTimeSpan, cancel).ConfigureAwait(false);
        var stream = await OpenAsync(call, cancel).ConfigureAwait(false);
        return new CallStream(stream, call, owner: stream);
    }

    public static Task<Stream> OpenAsync(ServiceCall call, CancellationToken cancel)
    {
        call.AcrossNat = NatHandling.Relay;
        return call.ConnectAsync(replica => replica.OpenAsync(GossipDiscoveryOptions.DefaultConnectTimeout, cancel), cancel);
    }
}
