using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Display;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Ingress;
using Gossip.Kubernetes.Api;

namespace Gossip.Cli;

/// <summary>
/// Serves the API and the Ingress at the first floating address, where they are bound to one address of the machine. Every node listens
/// there all the time, so a new holder answers at once. What is bound to loopback stays there.
/// </summary>
sealed class FloatingListeners : IAsyncDisposable
{
    readonly CancellationTokenSource stop = new();
    readonly List<IAsyncDisposable> servers = [];
    readonly Task running;

    public FloatingListeners(KubernetesApi api, Uri apiUrl, NodeHost.Settings settings, GossipNode node) =>
        running = FollowAsync(api, new IPEndPoint(settings.Api.Address, apiUrl.Port), settings, node);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync();
        stop.Dispose();
    }

    async Task FollowAsync(KubernetesApi api, IPEndPoint apiAt, NodeHost.Settings settings, GossipNode node)
    {
        if (!OperatingSystem.IsLinux() || !new[] { apiAt, settings.Ingress, settings.IngressTls }.Any(IsBoundToOne)) return;
        Ipv4? served = null;
        for (var version = 0UL; ;)
        {
            var view = await node.ChangesSinceAsync(version, ViewScope.NoPods, stop.Token);
            version = view.Version;
            if (FloatingPool.FirstOf(view) is var first && first == served) continue;
            served = first;
            await CloseAsync();
            if (first is null) continue;
            if (Beside(apiAt) is { } at) await OpenAsync("API", async () => await ApiServer.AlsoAtAsync(api, at, stop.Token));
            var (http, https) = (Beside(settings.Ingress), Beside(settings.IngressTls));
            if ((http ?? https) is not null)
                await OpenAsync("Ingress", async () => await IngressServer.StartAsync(
                    http, https, node.EndpointChangesSinceAsync, isFree: true, traffic: node.Current?.Traffic));

            IPEndPoint? Beside(IPEndPoint? own) => IsBoundToOne(own) ? new IPEndPoint(IPAddress.Parse($"{first}"), own!.Port) : null;
        }
    }

    static bool IsBoundToOne(IPEndPoint? at) =>
        at is not null && !IPAddress.IsLoopback(at.Address) && !at.Address.Equals(IPAddress.Any) && !at.Address.Equals(IPAddress.IPv6Any);

    async Task OpenAsync(string what, Func<Task<IAsyncDisposable>> open)
    {
        try
        {
            servers.Add(await open());
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            Output.Note($"warning: the {what} cannot listen at the floating address: {failed.Message.TrimEnd('.')}");
        }
    }

    async Task CloseAsync()
    {
        foreach (var server in servers) await server.DisposeAsync();
        servers.Clear();
    }
}
