using System.Diagnostics;
using System.Net;
using System.Text;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.AspNetCore;

/// <summary>Forwards requests with YARP, which sends them through the node's call path.</summary>
sealed class InstanceForwarder(ClusterNames names, ForwardedClient clients, IServiceProvider services) : IDisposable
{
    /// <summary>No timeout, as on the instance's own host. The death of a host ends its requests.</summary>
    static readonly ForwarderRequestConfig Config = new() { Version = HttpVersion.Version11, ActivityTimeout = Timeout.InfiniteTimeSpan };

    /// <summary>Not from the app's services, where it would log two lines for each request.</summary>
    static readonly IHttpForwarder Forwarder =
        new ServiceCollection().AddLogging().AddHttpForwarder().BuildServiceProvider().GetRequiredService<IHttpForwarder>();

    readonly CancellationToken stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;

    // Not from the app's client factory, whose defaults may repeat a POST.
    readonly DiscoveryHandler handler = new(names, new GossipDiscoveryOptions(), canProbe: false)
    {
        InnerHandler = names.Node.App.Sandbox?.Http ?? new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = new ClusterDialer(names).ConnectAsync,
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
            ResponseDrainTimeout = TimeSpan.Zero,
            ActivityHeadersPropagator = new ReverseProxyPropagator(DistributedContextPropagator.Current),
        },
    };

    int ownPort = -1;

    /// <summary>This host's plain HTTP port, or 0 if it has only HTTPS. The hosts of one app usually have the same.</summary>
    public int OwnPort => ownPort >= 0 ? ownPort : ownPort = FindOwnPort();

    /// <returns>Why it failed, or null.</returns>
    public async ValueTask<Exception?> ForwardAsync(HttpContext http, ServiceCall call, InstanceTarget target, CancellationToken cancel)
    {
        var original = http.Features.GetRequiredFeature<OriginalRequest>();
        original.Restore();
        using var sender = new Sender(http, original.Body?.Whole() ?? Stream.Null, handler, call, target, stopping);
        await Forwarder.SendAsync(http, $"http://{target.Id.Set}", sender, Config, new Transformer(original, clients), cancel);
        return http.GetForwarderErrorFeature()?.Exception;
    }

    public void Dispose() => handler.Dispose();

    int FindOwnPort()
    {
        var urls = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var addresses = urls.Select(BindingAddress.Parse).ToList();
        if (addresses.Find(address => address is { Scheme: "http", Port: > 0 }) is { } plain) return plain.Port;
        return names.Node.App.Sandbox is null && addresses.Exists(address => address.Scheme == "https") ? 0 : HttpPorts.Default;
    }

    sealed class Transformer(OriginalRequest original, ForwardedClient clients) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            proxyRequest.RequestUri = new Uri(destinationPrefix + original.Target);
            proxyRequest.Headers.Remove("Expect");
            proxyRequest.Headers.TryAddWithoutValidation(ForwardedClient.Header, clients.Describe(original, proxyRequest.Method.Method));
        }

        public override ValueTask<bool> TransformResponseAsync(
            HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
        {
            // The middleware of both hosts has set these, and YARP would append.
            if (proxyResponse is not null && httpContext.Response.Headers is { Count: > 0 } own)
                foreach (var (name, _) in proxyResponse.Headers.NonValidated.Concat(proxyResponse.Content.Headers.NonValidated))
                    if (name is not ("Set-Cookie" or "Strict-Transport-Security" or "Alt-Svc")) own.Remove(name);
            return base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        }
    }

    sealed class Sender(
        HttpContext http, Stream body, DiscoveryHandler handler, ServiceCall call, InstanceTarget target,
        CancellationToken stopping) : HttpMessageInvoker(handler, disposeHandler: false)
    {
        readonly DiscoveryHandler handler = handler;
        CancellationTokenRegistration onDeath, onStopping;

        public override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Content is { } once) request.Content = new RepeatableBody(body, once);
            var response = await handler.SendAsync(call, request, target, cancellationToken);
            onDeath = call.HostDied.Register(http.Abort);
            if (target.IsEndless) onStopping = stopping.Register(http.Abort);
            return response;
        }

        protected override void Dispose(bool disposing)
        {
            onDeath.Dispose();
            onStopping.Dispose();
            base.Dispose(disposing);
        }
    }
}
