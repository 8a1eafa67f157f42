using System.Net;
using Gossip;
using Gossip.Ingress;
using Gossip.Ingress.Acme;
using Gossip.Kubernetes.Ingresses;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets a host app's node serve the cluster's Ingresses.</summary>
public static partial class IngressServices
{
    /// <summary>
    /// Serves the cluster's Ingresses from the node that <c>AddGossip</c> added, as <c>gossip run --ingress</c> does. Call it after
    /// <c>AddGossip</c>. The host does not start if a port is taken.
    /// </summary>
    /// <param name="services">The host app's.</param>
    /// <param name="http">Where to serve plain HTTP; null for nowhere.</param>
    /// <param name="https">Where to serve HTTPS; null for nowhere.</param>
    /// <param name="acme">The directory of an ACME authority to order certificates from, which accepts its terms; null for none.</param>
    /// <exception cref="ArgumentException">Both addresses are null.</exception>
    public static IServiceCollection AddGossipIngress(
        this IServiceCollection services, IPEndPoint? http, IPEndPoint? https = null, Uri? acme = null)
    {
        if (http is null && https is null) throw new ArgumentException("Give an address for HTTP, for HTTPS, or for both.", nameof(http));
        services.PostConfigure<GossipOptions>(options => IngressNodes.Label(options.Labels, https is not null, acme is not null));
        return services.AddHostedService(provider => new Hosted(async () =>
        {
            var (node, logger) = (provider.GetRequiredService<GossipNode>(), provider.GetRequiredService<ILogger<IngressServer>>());
            await node.StartedAsync(CancellationToken.None); // The old process of an overlapped restart has the ports too.
            var orders = acme is null
                ? null
                : new CertificateOrders(acme, node.AskAsync, (secret, why) => NoCertificate(logger, $"{secret}", why), node.ClusterTime);
            return await IngressServer.StartAsync(
                http, https, node.EndpointChangesSinceAsync, orders, traffic: node.Current?.Traffic,
                expiry: new(warning => CertificateExpires(logger, warning), node.ClusterTime));
        }));
    }

    [LoggerMessage(LogLevel.Warning, "No certificate for {Secret}: {Reason}")]
    static partial void NoCertificate(ILogger logger, string secret, string reason);

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    static partial void CertificateExpires(ILogger logger, string warning);

    sealed class Hosted(Func<Task<IngressServer>> start) : IHostedService
    {
        IngressServer? server;

        public async Task StartAsync(CancellationToken cancellationToken) => server = await start();

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            if (Interlocked.Exchange(ref server, null) is { } running) await running.DisposeAsync();
        }
    }
}
