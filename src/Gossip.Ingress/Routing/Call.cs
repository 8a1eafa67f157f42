using System.Globalization;
using System.Net;
using Gossip.Core.View;
using Gossip.Kubernetes.Ingresses;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Ingress.Routing;

/// <summary>The routes and backends of one view of the cluster.</summary>
sealed record Snapshot(SiteTable Sites, Backends Backends, ClusterView View)
{
    /// <summary>Null if no node counts the requests.</summary>
    public ServiceTraffic? Traffic { get; init; }

    /// <summary>The backends of another view.</summary>
    public required Func<ClusterView, Backends> BackendsOf { get; init; }

    public required DestinationPickers Pickers { get; init; }

    /// <param name="route">Its calls take the servers in turn.</param>
    public ServiceCall BeginCall(object route, Backend backend, ServiceLoad load, Affinity affinity = default, IPAddress? client = null)
    {
        // This view may be from before a drain, so a Service that may sleep is looked up again.
        var target = Traffic is null || backend.Service is not { } service
            ? new CallTarget(backend.Servers)
            : new ServiceTarget(
                Traffic, service, load, routes => (backend.FindAgain?.Invoke(BackendsOf(routes.View)) ?? backend).Servers,
                origin: (object?)client ?? "the Ingress")
            {
                MaySleep = backend.FindAgain is not null,
                Port = backend.Port,
            };
        return new ServiceCall(target, Pickers.Of(route), Traffic, affinity) { AcrossNat = NatHandling.Avoid };
    }
}

/// <summary>One request, with its path and query as the client sent them.</summary>
sealed class Call
{
    public Call(HttpContext context, Snapshot cluster)
    {
        (Context, Cluster) = (context, cluster);
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        // The absolute form, whose host Kestrel has compared with the Host header.
        if (!target.StartsWith('/') && target.IndexOf("://", StringComparison.Ordinal) is > 0 and var scheme)
            target = target.IndexOfAny(['/', '?'], scheme + 3) is > 0 and var end ? target[end..] : "";
        var query = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? mark : target.Length;
        (RawPath, Query) = (target.StartsWith('/') ? target[..query] : "/", target[query..]);
        Path = RequestPath.Normalize(RawPath);
        Host = Request.Host.Host.TrimEnd('.').ToLowerInvariant();
    }

    public HttpContext Context { get; }

    public HttpRequest Request => Context.Request;

    public HttpResponse Response => Context.Response;

    public Snapshot Cluster { get; }

    /// <summary>In lower case, without a port.</summary>
    public string Host { get; }

    public string RawPath { get; }

    /// <summary>With its question mark; empty for none.</summary>
    public string Query { get; }

    /// <summary>The normal form of <see cref="RawPath"/>.</summary>
    public string Path { get; }

    public IPAddress? Caller => Unmapped(Context.Connection.RemoteIpAddress);

    /// <summary>The Host header as it was sent. <see cref="HttpRequest.Host"/> decodes international names.</summary>
    public string Authority => Request.Headers.Host.ToString();

    public string Port => (Request.Host.Port ?? (Request.IsHttps ? 443 : 80)).ToString(CultureInfo.InvariantCulture);

    public string Url => $"{Request.Scheme}://{Authority}{RawPath}{Query}";

    /// <summary>A socket that listens on both families reports IPv4 callers as mapped addresses.</summary>
    public static IPAddress? Unmapped(IPAddress? address) => address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;

    public string Expand(NginxText text) => text.Expand(Variable);

    public string Variable(string name) => name switch
    {
        "host" or "server_name" => Host,
        "best_http_host" => Authority,
        "server_port" => Port,
        "scheme" or "pass_access_scheme" => Request.Scheme,
        "request_uri" => RawPath + Query,
        "escaped_request_uri" => Uri.EscapeDataString(RawPath + Query),
        "uri" => RequestPath.Escape(Path),
        "args" or "query_string" => Query.TrimStart('?'),
        "is_args" => Query.Length > 1 ? "?" : "",
        "request_method" => Request.Method,
        "remote_addr" or "binary_remote_addr" => Caller?.ToString() ?? "",
        _ => name.Split('_', 2) switch
        {
            ["http", var header] => Request.Headers[header.Replace('_', '-')].ToString(),
            ["cookie", var cookie] => Uri.EscapeDataString(Request.Cookies[cookie] ?? ""),
            ["arg", var argument] => Uri.EscapeDataString(Request.Query[argument].FirstOrDefault() ?? ""),
            _ => "",
        },
    };
}

/// <summary>A response that the Ingress makes itself.</summary>
sealed record LocalReply(int Status, string Text)
{
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    public static LocalReply Redirect(int status, string location) => new(status, "") { Headers = [("Location", location)] };

    public Task WriteAsync(HttpResponse response)
    {
        response.StatusCode = Status;
        foreach (var (name, value) in Headers) response.Headers.Append(name, value);
        if (Text.Length == 0) return Task.CompletedTask;
        response.ContentType = "text/plain; charset=utf-8";
        response.Headers.XContentTypeOptions = "nosniff";
        return response.WriteAsync(Text + "\n", response.HttpContext.RequestAborted);
    }
}
