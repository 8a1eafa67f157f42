using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Node.Workloads;

namespace Gossip.Node.Cluster;

/// <summary>Opens connections to what the node's own tables say is behind a name. Thread-safe.</summary>
sealed class ClusterDialer(GossipNode node)
{
    readonly NetworkPlanner planner = new();
    readonly Lock planning = new();
    HostNames? names; // of the last view that somebody asked for

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var asked = context.DnsEndPoint;
        var found = await FindAsync(asked, cancel).ConfigureAwait(false);
        if (found is null) return await OpenAsync(asked, cancel).ConfigureAwait(false);
        var ready = found.Value.ToArray();
        Random.Shared.Shuffle(ready);
        SocketException? refused = null;
        foreach (var one in ready)
            try
            {
                return await OpenAsync(new IPEndPoint(IPAddress.Parse(one.Address.ToString()), one.Port), cancel).ConfigureAwait(false);
            }
            catch (SocketException gone)
            {
                refused = gone; // the next one
            }
        throw new HttpRequestException(
            HttpRequestError.ConnectionError, $"no replica of {asked.Host} is ready on port {asked.Port}", refused);
    }

    async Task<ImmutableArray<Backend>?> FindAsync(DnsEndPoint asked, CancellationToken cancel)
    {
        if (!node.IsRunning || IPAddress.TryParse(asked.Host, out _)) return null;
        var view = await node.LookAsync(cancel).ConfigureAwait(false);
        lock (planning)
        {
            if (names?.Version != view.Version) names = new HostNames(view, planner.Plan(view), Declaration.Namespace);
            return names.Find(asked.Host, (ushort)asked.Port);
        }
    }

    static async Task<Stream> OpenAsync(EndPoint at, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(at, cancel).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
