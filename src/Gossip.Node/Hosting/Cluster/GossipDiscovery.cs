using Gossip;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets an <see cref="HttpClient"/> call workloads, Services and shards by name.</summary>
public static class GossipDiscovery
{
    /// <summary>
    /// Sends each request for a name of the cluster, such as <c>http://mailer:8080/</c>, to the next ready replica, and to another one if
    /// that fails and it is safe to do so. Other names are not affected. The client's other handlers see the name, in whatever order they
    /// are added.
    /// </summary>
    public static IHttpClientBuilder AddGossipDiscovery(this IHttpClientBuilder builder, Action<GossipDiscoveryOptions>? configure = null)
    {
        var options = new GossipDiscoveryOptions();
        configure?.Invoke(options);
        builder.Services.TryAddSingleton(services => new ClusterNames(services.GetService<GossipNode>()
            ?? throw new InvalidOperationException("AddGossipDiscovery needs a node: call AddGossip on the same services.")));
        // After every other action, so that this handler is the innermost and finds the final primary handler.
        builder.Services.AddSingleton<IPostConfigureOptions<HttpClientFactoryOptions>>(
            new PostConfigureOptions<HttpClientFactoryOptions>(
                builder.Name, factory => factory.HttpMessageHandlerBuilderActions.Add(handlers => AddHandler(handlers, options))));
        return builder;
    }

    static void AddHandler(HttpMessageHandlerBuilder handlers, GossipDiscoveryOptions options)
    {
        var earlier = handlers.AdditionalHandlers.OfType<DiscoveryHandler>().FirstOrDefault();
        if (earlier is not null) handlers.AdditionalHandlers.Remove(earlier);
        var names = handlers.Services.GetRequiredService<ClusterNames>();
        var primary = (handlers.PrimaryHandler as RedirectFollower)?.InnerHandler ?? handlers.PrimaryHandler;
        // The addresses of a test cluster are not real.
        var sockets = names.Node.App.Sandbox is null ? primary as SocketsHttpHandler : null;
        if (sockets is { ConnectCallback: null, Proxy: null }) sockets.Proxy = new ClusterProxy(names);
        if (sockets is { ConnectCallback: null, PlaintextStreamFilter: null }) sockets.PlaintextStreamFilter = FilterAsync;
        if (sockets is { ConnectCallback: null }) sockets.ConnectCallback = new ClusterDialer(names).ConnectAsync;
        (handlers.PrimaryHandler, var maxRedirects) = Redirects.TakeOver(handlers.PrimaryHandler);
        handlers.AdditionalHandlers.Add(new DiscoveryHandler(names, options, canProbe: sockets is not null)
        {
            Proxy = sockets?.Proxy as ClusterProxy,
            MaxRedirects = earlier?.MaxRedirects ?? maxRedirects,
            PrimarySendsOnce = sockets?.PlaintextStreamFilter == FilterAsync,
        });
    }

    /// <summary>Replicas are called by address, so connections to other names stay as they are.</summary>
    static ValueTask<Stream> FilterAsync(SocketsHttpPlaintextStreamFilterContext context, CancellationToken cancel) =>
        context.InitialRequestMessage.RequestUri?.HostNameType == UriHostNameType.Dns
            ? new(context.PlaintextStream)
            : SendOnce.FilterAsync(context, cancel);
}
