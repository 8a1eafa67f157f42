using System.Net;
using Gossip.Ingress.Routing;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.Ingress.Proxying;

/// <summary>Has YARP pass a request to one of a backend's servers, and the response back, with WebSockets and gRPC.</summary>
sealed class Forwarder(IHttpForwarder yarp, HttpMessageInvoker client)
{
    /// <param name="target">The path and query that the server gets.</param>
    /// <returns>Null if a server has responded.</returns>
    public async Task<LocalReply?> SendAsync(Call call, Site site, Backend backend, string target)
    {
        var (context, rules) = (call.Context, site.Options.Proxy);
        if (!backend.CanServe) return new LocalReply(StatusCodes.Status503ServiceUnavailable, backend.Problem);
        if (rules.MaxBodySize is { } max)
        {
            if (call.Request.ContentLength > max) return TooLarge;
            if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit) limit.MaxRequestBodySize = max;
        }
        var isHttp2 = rules.FollowsClient
            ? HttpProtocol.IsHttp2(call.Request.Protocol)
            : rules.IsHttp2 ?? backend.AppProtocol is "kubernetes.io/h2c" or "grpc";
        var hasBody = context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;
        var config = new ForwarderRequestConfig
        {
            Version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            ActivityTimeout = (hasBody && rules.SendTimeout > rules.ReadTimeout ? rules.SendTimeout : rules.ReadTimeout)
                ?? Timeout.InfiniteTimeSpan,
        };
        using var attempts = call.Cluster.BeginCall(
            site.Service, backend, ServiceLoad.OneRequest, Balancing.AffinityOf(call, rules), call.Caller);
        attempts.AcrossNat = NatHandling.Relay;
        while (await attempts.NextAsync(context.RequestAborted) is { } server)
        {
            context.Response.StatusCode = StatusCodes.Status200OK; // YARP has set 502 for the server before, and would not go on
            var origin = $"{SchemeOf(site, backend)}://{BackendClient.AuthorityOf(server)}";
            var transformer = new Transformer(call, site, server, target);
            var error = await yarp.SendAsync(context, origin, client, config, transformer, attempts.HostDied);
            if (error == ForwarderError.None || context.Response.HasStarted) return null;
            var failure = context.GetForwarderErrorFeature()?.Exception;
            if (BackendClient.IsUnsent(failure))
            {
                attempts.OnFailed(failure);
                continue;
            }
            if (attempts.HostDied.IsCancellationRequested)
                return new LocalReply(StatusCodes.Status502BadGateway, $"the request to the service {site.Service} failed: its node died");
            if (IsTooLarge(failure)) return TooLarge;
            var why = error == ForwarderError.RequestTimedOut ? "it was idle for longer than proxy-read-timeout" : error.ToString();
            return new LocalReply(context.Response.StatusCode, $"the request to the service {site.Service} failed: {why}");
        }
        return new LocalReply(
            StatusCodes.Status503ServiceUnavailable,
            backend.FindAgain is not null ? attempts.Failure : $"no pod behind the service {site.Service} accepts connections");
    }

    public static string SchemeOf(Site site, Backend backend) =>
        site.Options.Proxy.IsTls ?? backend.AppProtocol is "https" or "kubernetes.io/wss" ? "https" : "http";

    static LocalReply TooLarge => new(StatusCodes.Status413PayloadTooLarge, "the request's body exceeds this Ingress's proxy-body-size");

    static bool IsTooLarge(Exception? failure) => failure switch
    {
        BadHttpRequestException bad => bad.StatusCode == StatusCodes.Status413PayloadTooLarge,
        AggregateException several => several.InnerExceptions.Any(IsTooLarge),
        _ => failure is not null && IsTooLarge(failure.InnerException),
    };

    sealed class Transformer(Call call, Site site, Destination server, string target) : HttpTransformer
    {
        /// <summary>YARP drops these, although they are meant for the other end.</summary>
        static readonly string[] ToPod = ["Upgrade-Insecure-Requests"], ToClient = ["Strict-Transport-Security", "Alt-Svc"];

        public override async ValueTask TransformRequestAsync(
            HttpContext context, HttpRequestMessage request, string origin, CancellationToken cancel)
        {
            await base.TransformRequestAsync(context, request, origin, cancel);
            var (rules, sent) = (site.Options.Proxy, context.Request.Headers);
            request.RequestUri = new Uri(origin + target, BackendClient.Verbatim);
            if (server.Relay is not null) request.Options.Set(BackendClient.Relayed, server);
            if (rules.ConnectTimeout is { } timeout) request.Options.Set(Dialer.ConnectTimeout, timeout);
            foreach (var (name, _) in sent)
                if (CallerHeaders.IsReserved(name)) request.Headers.Remove(name);
            foreach (var name in ToPod)
                if (sent.ContainsKey(name) && !request.Headers.NonValidated.Contains(name))
                    request.Headers.TryAddWithoutValidation(name, sent[name].ToString());
            // YARP knows only WebSocket and SPDY. After h2c or HTTP/2.0, a caller could send requests that no rule has seen.
            if (context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true } && request.Version == HttpVersion.Version11
                && !request.Headers.NonValidated.Contains("Upgrade") && sent.Upgrade is [{ } protocol]
                && !protocol.Contains("h2", StringComparison.OrdinalIgnoreCase) && !protocol.Contains('/'))
            {
                request.Headers.TryAddWithoutValidation("Connection", "Upgrade");
                request.Headers.TryAddWithoutValidation("Upgrade", protocol);
            }
            // YARP adds its own key when it turns an HTTP/2 WebSocket into an upgrade, and a pod rejects two.
            if (context.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true })
                request.Headers.Remove("Sec-WebSocket-Key");
            request.Headers.Remove("Host");
            var host = rules.Host is { } own ? call.Expand(own) : call.Authority;
            if (host.Length > 0) request.Headers.TryAddWithoutValidation("Host", host);
            CallerHeaders.Add(call, request);
            if ((rules.ForwardedPrefix ?? Rewriter.StrippedPrefixOf(call, site)) is { } prefix)
                request.Headers.TryAddWithoutValidation("X-Forwarded-Prefix", prefix);
            HeaderChanges.Apply(site.Options.Headers, call, request);
        }

        public override async ValueTask<bool> TransformResponseAsync(
            HttpContext context, HttpResponseMessage? response, CancellationToken cancel)
        {
            var hasBody = await base.TransformResponseAsync(context, response, cancel);
            if (response is null) return hasBody;
            foreach (var name in ToClient)
                if (response.Headers.NonValidated.TryGetValues(name, out var values)) context.Response.Headers[name] = values.ToString();
            if (Balancing.CookieFor(call, site, server) is { } cookie) context.Response.Headers.Append("Set-Cookie", cookie);
            return hasBody;
        }
    }
}
