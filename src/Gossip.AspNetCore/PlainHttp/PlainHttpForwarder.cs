using System.Diagnostics;
using System.Net;
using System.Text;
using Gossip.Core.Membership;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.AspNetCore;

/// <summary>Forwards requests over plain HTTP with YARP, to hosts without this package.</summary>
sealed class PlainHttpForwarder(ClusterNames names, HostFinder finder, RoutingErrors errors, IServiceProvider services) : IDisposable
{
    /// <summary>No timeout, as on the instance's own host. The death of a host ends its requests.</summary>
    static readonly ForwarderRequestConfig Config = new() { Version = HttpVersion.Version11, ActivityTimeout = Timeout.InfiniteTimeSpan };

    /// <summary>Not from the app's services, where it would log two lines for each request.</summary>
    static readonly IHttpForwarder Forwarder =
        new ServiceCollection().AddLogging().AddHttpForwarder().BuildServiceProvider().GetRequiredService<IHttpForwarder>();

    static readonly ResponseHead GrpcUnavailable = new(StatusCodes.Status200OK, null,
    [
        new("Content-Type", "application/grpc"),
        new("Grpc-Status", "14"),
        new("Grpc-Message", "The instance's host takes no routed gRPC calls. Give it Gossip.AspNetCore."),
    ]);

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
    int OwnPort => ownPort >= 0 ? ownPort : ownPort = FindOwnPort();

    public void RequirePort(Member host)
    {
        if (OwnPort != 0 || HttpPorts.Announced(host.Card.Labels) is not null) return;
        throw new InvalidOperationException($"Cannot forward the request to its instance: {host.Name} takes requests only over plain HTTP, "
            + "and this host listens only for HTTPS. Give that host Gossip.AspNetCore, or set its HttpPort.");
    }

    public async Task ForwardAsync(LocalRequest local)
    {
        var request = local.Arrived;
        var http = request.Http;
        var (id, key, _, _) = local.Location;
        Restore(request, FirstPassCookies.Apply(request, names.Node.App.Time).Headers);
        if (GrpcStatus.IsGrpc(http.Request.ContentType))
        {
            request.SetResponse(GrpcUnavailable);
            return;
        }
        var target = new InstanceTarget(finder.Instances, local.Node, id, key, HttpPorts.Default)
        {
            IsRouted = true,
            Waited = request.Waited,
            DefaultPort = OwnPort,
        };
        using var call = names.Call(target, id.Set, HttpPorts.Default);
        using var sender = new Sender(http, request.Body?.Whole() ?? Stream.Null, handler, call, target, stopping);
        await Forwarder.SendAsync(http, $"http://{id.Set}", sender, Config, new Transformer(request), finder.OutOfTime);
        if (http.GetForwarderErrorFeature()?.Exception is not { } error) return;
        if (error is OperationCanceledException)
            error = target.IsWaiting
                ? RoutingErrors.Unavailable(HostFinder.StoppedWaiting().Message)
                : new IOException("this host stopped before the response came", error);
        errors.Fail(request, id.Set, error);
    }

    public void Dispose() => handler.Dispose();

    /// <summary>Undoes what the middleware has done, because YARP reads and writes the context.</summary>
    static void Restore(ArrivedRequest request, Header[] headers)
    {
        var http = request.Http;
        http.Request.Method = request.Original.Method;
        http.Request.Protocol = request.Original.Protocol;
        http.Request.Headers.Clear();
        foreach (var (name, values) in headers) http.Request.Headers[name] = values;
        // YARP adds a key of its own when it turns a WebSocket of HTTP/2 into one of HTTP/1.1.
        if (HttpMethods.IsConnect(http.Request.Method)) http.Request.Headers.SecWebSocketKey = default;
        if (!request.Response.IsMuted) return;
        http.Response.StatusCode = StatusCodes.Status200OK;
        http.Features.Set(request.Response.Server);
    }

    int FindOwnPort()
    {
        var urls = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var addresses = urls.Select(BindingAddress.Parse).ToList();
        if (addresses.Find(address => address is { Scheme: "http", Port: > 0 }) is { } plain) return plain.Port;
        return names.Node.App.Sandbox is null && addresses.Exists(address => address.Scheme == "https") ? 0 : HttpPorts.Default;
    }

    sealed class Transformer(ArrivedRequest request) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            proxyRequest.RequestUri = new Uri(destinationPrefix + PlainHttpUrl.TargetOf(request.Original));
            proxyRequest.Headers.Remove("Expect");
        }

        public override async ValueTask<bool> TransformResponseAsync(
            HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
        {
            if (proxyResponse is null) return false;
            // YARP would append to the headers of this host's middleware.
            var headers = httpContext.Response.Headers;
            var own = headers.ToArray();
            headers.Clear();
            var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
            var head = new ResponseHead(httpContext.Response.StatusCode, proxyResponse.ReasonPhrase, headers.ToArray());
            foreach (var (name, values) in own) headers[name] = values;

            // YARP has yet to adapt the handshake of a WebSocket to the client's protocol.
            var isFinal = proxyResponse.StatusCode != HttpStatusCode.SwitchingProtocols;
            if (isFinal) request.SetResponse(head with { KeepsFirstPass = true });
            return hasBody;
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
