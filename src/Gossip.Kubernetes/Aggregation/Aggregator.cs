using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Security;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Aggregation;

/// <summary>Passes requests on to extension API servers, and fetches their part of discovery. Thread-safe.</summary>
sealed class Aggregator(ClusterAccess node)
{
    /// <summary>Every run of kubectl may ask for discovery, so a server that hangs must not hold it up for long, nor each time.</summary>
    static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(3), DiscoveryKept = TimeSpan.FromSeconds(10);

    static readonly Caller Myself = Caller.Known("system:kube-aggregator", [Caller.Masters]);

    readonly ConcurrentDictionary<string, Fetched> discovered = new(StringComparer.Ordinal);

    /// <param name="From">The spec and the backends. If they change, the result no longer counts.</param>
    sealed record Fetched(string From, long At, Task<string?> Resources);

    /// <summary>The APIService that a request belongs to; null if this node serves it.</summary>
    public async ValueTask<ApiService?> FindAsync(HttpRequest request) =>
        request.Path.Value!.Split('/', 5) is ["", "apis", var group, var version, ..] && !ApiService.IsBuiltIn(group)
            ? ApiService.Find(await node.LookAsync(request.HttpContext.RequestAborted), group, version)
            : null;

    public async Task<ApiAnswer?> ForwardAsync(HttpContext context, ApiService service, Caller caller)
    {
        var (upstream, problem) = Reach(service, await node.LookAsync(context.RequestAborted));
        if (upstream is null) return Statuses.Unavailable($"{service.Group}/{service.Version} is not available: {problem!.Message}");
        if (!FrontProxy.CanIdentify(caller)) return Statuses.BadRequest("your user or group name cannot be passed on in a header");
        // The server must read the very path that was authorized here.
        var path = new PathString(context.Request.Path.Value!.Replace("%", "%25", StringComparison.Ordinal));
        return await new Forwarder(upstream, path.Add(context.Request.QueryString))
        {
            OnRequest = headers => FrontProxy.Identify(caller, headers),
        }.SendAsync(context, node.Upstreams);
    }

    /// <summary>A request of the API server's own.</summary>
    /// <param name="path">Below the group and version, already escaped.</param>
    /// <exception cref="UpstreamFailure">No JSON object came back in time.</exception>
    public Task<JsonObject> GetAsync(ApiService service, string path, ClusterIndex cluster, TimeSpan timeout, CancellationToken ct)
    {
        var (upstream, problem) = Reach(service, cluster);
        if (upstream is null) throw new UpstreamFailure($"{service.Group}/{service.Version} is not available: {problem!.Message}");
        return node.Upstreams.CallAsync(upstream, service.Path + path, null, timeout, ct, headers => FrontProxy.Identify(Myself, headers));
    }

    /// <param name="withResources">Asks the servers what they serve.</param>
    public async Task<IReadOnlyList<RemoteVersion>> DiscoverAsync(bool withResources, CancellationToken ct)
    {
        ClusterIndex cluster;
        try
        {
            cluster = await node.LookAsync(ct);
        }
        catch (NodeAway)
        {
            return []; // Discovery of the built-in kinds works while a node starts.
        }
        var services = ApiService.All(cluster).ToArray();
        foreach (var gone in discovered.Keys.Except(services.Select(service => service.Path))) discovered.TryRemove(gone, out _);
        return await Task.WhenAll(services.Select(async service => new RemoteVersion(
            service.Group, service.Version,
            withResources && await ResourcesAsync(service, cluster) is { } json ? JsonNode.Parse(json) as JsonArray : null))).WaitAsync(ct);
    }

    Task<string?> ResourcesAsync(ApiService service, ClusterIndex cluster)
    {
        if (Reach(service, cluster).Upstream is not { } upstream) return Task.FromResult<string?>(null);
        var from = $"{service.Spec.ToJsonString()} {string.Join(' ', upstream.Backends)}";
        // Discovery must not keep a server awake, so one that may sleep is asked once for each version.
        var sleepers = upstream.Backends[0].Wakes is { } target ? cluster.View.Sleepers.Behind(target.Service) : [];
        from += string.Concat(sleepers.Select(sleeper => $" {cluster.Find(sleeper.Name)?.Rollout}"));
        if (!discovered.TryGetValue(service.Path, out var known) || known.From != from
            || node.Clock.GetElapsedTime(known.At) > DiscoveryKept
            && (sleepers.IsEmpty || known.Resources is not { IsCompletedSuccessfully: true, Result: not null }))
            discovered[service.Path] = known = new Fetched(from, node.Clock.GetTimestamp(), FetchAsync(upstream, service.Path));
        return known.Resources;
    }

    async Task<string?> FetchAsync(Upstream upstream, string path)
    {
        try
        {
            var list = await node.Upstreams.CallAsync(
                upstream, path, null, DiscoveryTimeout, CancellationToken.None, headers => FrontProxy.Identify(Myself, headers));
            return (list["resources"] as JsonArray ?? []).ToJsonString();
        }
        catch (UpstreamFailure)
        {
            return null;
        }
    }

    (Upstream? Upstream, NoBackend? Problem) Reach(ApiService service, ClusterIndex cluster) =>
        service.Reach(cluster, (cluster.Credentials as ClusterCredentials)?.FrontProxy.CertificateAt(node.Clock.GetUtcNow()));
}
