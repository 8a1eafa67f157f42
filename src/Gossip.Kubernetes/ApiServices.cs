using System.Net;
using Gossip;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Gives a host app's node the API that kubectl talks to.</summary>
public static class ApiServices
{
    /// <summary>
    /// Serves the API of the node that <c>AddGossip</c> added, on 127.0.0.1, with TLS and users that follow from the cluster's key:
    /// <c>gossip kubeconfig</c> makes the file that kubectl wants. Call it after <c>AddGossip</c>: what is
    /// started later is stopped first. The node tells its peers where: by <see cref="GossipOptions.ApiUrl"/> if that is set, and
    /// then clients may also call the server by that URL's name and port.
    /// </summary>
    /// <param name="services">The host app's.</param>
    /// <param name="port">From 1 to 65535.</param>
    /// <exception cref="ArgumentOutOfRangeException">It is no port.</exception>
    public static IServiceCollection AddGossipApi(this IServiceCollection services, int port)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(port);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(port, ushort.MaxValue);
        services.AddSingleton(_ => new LateAdapters());
        services.AddOptions<GossipOptions>().PostConfigure<LateAdapters>((options, adapters) => options.MetricsApi = adapters.ReadAsync);
        services.PostConfigure<GossipOptions>(options =>
        {
            options.ApiUrl = options.ApiUrl.Length > 0 ? options.ApiUrl : $"https://127.0.0.1:{port}";
            options.Credentials = new PodCredentials(new ApiSecurity(() => options.Keyring!), new Uri(options.ApiUrl));
        });
        return services.AddHostedService(provider => new Hosted(
            provider.GetRequiredService<GossipNode>(), provider.GetRequiredService<IOptions<GossipOptions>>(),
            provider.GetRequiredService<LateAdapters>(), port));
    }

    /// <summary>The node starts before its API does.</summary>
    sealed class LateAdapters
    {
        public MetricsClient? Client { get; set; }

        public Task<MetricReading> ReadAsync(MetricQuery query, CancellationToken ct) =>
            Client?.ReadAsync(query, ct) ?? Task.FromResult(MetricReading.Failed("the node's API server is starting"));
    }

    sealed class Hosted(GossipNode node, IOptions<GossipOptions> options, LateAdapters adapters, int port) : IHostedService
    {
        ApiServer? server;

        public async Task StartAsync(CancellationToken ct)
        {
            await node.StartedAsync(ct); // The old process of an overlapped restart has the port too.
            var api = new KubernetesApi(
                node.AskAsync, node.ClusterTime, pods: () => node.Pods, hosts: [new Uri(options.Value.ApiUrl).Authority],
                changes: node.ChangesSinceAsync, security: new ApiSecurity(() => node.Keyring));
            adapters.Client = api.Adapters;
            api.Relay.ServePeers();
            server = await ApiServer.StartAsync(api, new IPEndPoint(IPAddress.Loopback, port), ct);
        }

        public async Task StopAsync(CancellationToken ct)
        {
            if (Interlocked.Exchange(ref server, null) is { } running) await running.DisposeAsync();
        }
    }
}
