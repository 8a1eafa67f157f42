using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Display;
using Gossip.Core.Network;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Node.Transport;

namespace Gossip.Cli;

/// <summary>
/// The API listens before the node knows the cluster's Service range, and the node's address may change. Where the API was at the
/// default DNS address or at the node's address, this serves it at the current one too.
/// </summary>
sealed class ApiFollower : IAsyncDisposable
{
    readonly CancellationTokenSource stop = new();
    readonly Dictionary<IPEndPoint, ApiServer?> servers = [];
    readonly Task running;

    public ApiFollower(KubernetesApi api, ApiServer first, GossipNode node) => running = FollowAsync(api, first, node);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var server in servers.Values.OfType<ApiServer>()) await server.DisposeAsync();
        stop.Dispose();
    }

    async Task FollowAsync(KubernetesApi api, ApiServer first, GossipNode node)
    {
        var (home, resolver) = (node.Address.ToIPAddress(), IPAddress.Parse(AddressPlan.Resolver.ToString()));
        IPEndPoint[] listening =
            [.. new[] { first.Url, first.PodUrl }.OfType<Uri>().Select(url => new IPEndPoint(IPAddress.Parse(url.IdnHost), url.Port))];
        if (IPAddress.IsLoopback(home)) home = IPAddress.None; // an API on loopback stays there
        if (listening.All(at => IPAddress.IsLoopback(at.Address))) return;
        for (var version = 0UL; ;)
        {
            var view = await node.ChangesSinceAsync(version, ViewScope.NoPods, stop.Token);
            version = view.Version;
            if (api.Certificates is { } certificates) Follow(view, certificates);
            foreach (var at in listening)
            {
                var now = at.Address.Equals(home) ? node.Address.ToIPAddress()
                    : at.Address.Equals(resolver) ? IPAddress.Parse(RangesRecord.RangesOf(view).Resolver.ToString())
                    : at.Address;
                if (!now.Equals(at.Address)) await ListenAsync(api, new IPEndPoint(now, at.Port));
            }
        }
    }

    static void Follow(ClusterView view, ServerCertificates certificates)
    {
        var ranges = RangesRecord.RangesOf(view);
        var cards = view.Nodes.Where(node => node.Member.Id != view.Self).Select(node => node.Member.Card);
        certificates.ServiceAddress = ranges.Api;
        certificates.PodApiOf = remote =>
        {
            var host = remote.ToString();
            var inUrl = $"//{host}:";
            var card = cards.FirstOrDefault(one => one.Address.Host == host || one.ApiUrl.Contains(inUrl, StringComparison.Ordinal));
            return card is null ? null : IPAddress.Parse((SystemServices.SharedApiOf(card)?.Address ?? ranges.Resolver).ToString());
        };
    }

    async Task ListenAsync(KubernetesApi api, IPEndPoint at)
    {
        if (!servers.TryAdd(at, null)) return;
        try
        {
            servers[at] = await ApiServer.AlsoAtAsync(api, at, stop.Token);
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            Output.Note($"warning: the API cannot listen on {at}: {failed.Message.TrimEnd('.')}. Choose another port with --api");
        }
    }
}
