using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Proxying;

/// <summary><c>pods/[SCHEME:]NAME[:PORT]/proxy/PATH</c>, and the same of Services: HTTP to a pod through the API.</summary>
static class ProxySubresource
{
    public const string Name = "proxy";

    public static Subresource Of(string kind) => new(Name, ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"], AnswerAsync)
    {
        Discovered = new DiscoveredSubresource("", "v1", $"{kind}ProxyOptions", ["create", "delete", "get", "patch", "update"]),
    };

    static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var (path, request) = (call.Path, call.Request);
        var (scheme, name, port) = path.Name.Split(':') switch
        {
            [var only] => ("http", only, ""),
            [var first, var second] => ("http", first, second),
            [("http" or "https") and var first, var second, var third] => (first, second, third),
            _ => ("", "", ""),
        };
        if (name.Length == 0) return Statuses.BadRequest($"'{path.Name}' must be NAME, NAME:PORT or https:NAME:PORT");
        var target = path.Kind.Name(path.Namespace, name);
        var cluster = await call.Cluster.LookAsync(call.Gone);
        if (path.Kind.Find(target, cluster) is null) cluster = await call.Cluster.RefreshAsync(target, call.Gone);
        if (path.Kind.Find(target, cluster)?.Render() is not { } shown) return Statuses.NotFound(path.Kind, name);
        var (backends, refused) = path.Kind is PodKind ? OfPod(target, shown, port) : OfService(cluster, target, port);
        if (backends is not [var backend, ..]) return refused;
        var prefix = $"/{path.Kind.CollectionPath(path.Namespace)}/{path.Name}/{Name}";
        var authority = new HostString(backend.Host, backend.Port).ToUriComponent();
        // As in Kubernetes, a pod's certificate is not verified.
        var tls = scheme == "https" ? new UpstreamTls(name, SkipsVerification: true) : null;
        var upstream = new Upstream(backends, authority, tls, PrefersFirst: true);
        return await new Forwarder(upstream, TargetBelow(prefix, request))
        {
            OnRequest = headers => headers.TryAddWithoutValidation("X-Forwarded-Uri", request.Path.ToUriComponent()),
            OnLink = ThroughProxy,
            OnResponse = headers =>
            {
                if (headers.Location.Count > 0) headers.Location = ThroughProxy(headers.Location.ToString());
                // An API without users obeys every page of its own origin, so a pod's pages must not get that origin.
                if (call.Context.Features.Get<ApiSecurity>() is null) headers.Append("Content-Security-Policy", "sandbox");
            },
        }.SendAsync(call.Context, call.Cluster.Upstreams);

        string ThroughProxy(string link)
        {
            if (link.StartsWith($"{scheme}://{authority}/", StringComparison.Ordinal)) link = link[$"{scheme}://{authority}".Length..];
            return link is ['/', ..] and not [_, '/', ..] && !link.StartsWith(prefix, StringComparison.Ordinal) ? prefix + link : link;
        }
    }

    /// <summary>The rest of the path and the query, escaped as the client sent them.</summary>
    static string TargetBelow(string prefix, HttpRequest request)
    {
        var raw = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var rest = raw.StartsWith(prefix, StringComparison.Ordinal)
            ? raw[prefix.Length..]
            : new PathString(request.Path.Value![prefix.Length..]).Add(request.QueryString);
        return rest.StartsWith('/') ? rest : $"/{rest}";
    }

    static (Backend[]?, ApiAnswer?) OfPod(ObjectName name, JsonObject pod, string port)
    {
        if (port.Length == 0)
            port = (pod.Below("spec", "containers") as JsonArray ?? []).SelectMany(container => container.Below("ports") as JsonArray ?? [])
                .FirstOrDefault().Below("containerPort")?.ToString() ?? "80";
        if (!ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0)
            return (null, Statuses.BadRequest($"port '{port}' must be a number from 1 to {ushort.MaxValue}"));
        return pod.Below("status", "podIP").AsText() is { Length: > 0 } ip
            ? ([new Backend(ip, number, name)], null)
            : (null, Statuses.BadRequest($"pod {name.Name} has no address: it is not running"));
    }

    /// <summary>Only pods are proxied to, as in Kubernetes. Otherwise whoever writes endpoints could reach all that a node can.</summary>
    static (Backend[]?, ApiAnswer?) OfService(ClusterIndex cluster, ObjectName service, string port)
    {
        var (backends, problem) = ServiceBackends.Of(cluster, service, port);
        return backends.Where(backend => backend.Pod is not null || backend.Wakes is not null).ToArray() is { Length: > 0 } pods
            ? ([.. pods.Shuffle().OrderBy(pod => pod.Distance)], null)
            : (null, Statuses.Unavailable(problem?.Message ?? $"no endpoints available for service \"{service.Name}\": none is a pod"));
    }
}
