using System.Collections.Concurrent;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Ingress.Acme;
using Gossip.Ingress.Proxying;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Ingresses;

namespace Gossip.Ingress.Status;

/// <summary>Follows each route as a request would, with the tables and guards that serve requests.</summary>
sealed class SiteCheck(ClusterView view, DateTimeOffset now)
{
    readonly SiteTable table = SiteTable.Of(view);
    readonly SiteCertificates certificates = new();
    readonly Backends backends = new(view, new TargetGuard(view, PolicyIndex.Of(view), new NetworkPlanner()) { IsOfAnyNode = true });
    readonly IngressNodes nodes = new(view);
    readonly ConcurrentDictionary<ServiceRef, Task<Obstacle?>> byBackend = [];

    sealed record Obstacle(SiteState State, string Message);

    /// <param name="namespace">Empty for all.</param>
    public Task<SiteStatus[]> RunAsync(string @namespace, CancellationToken cancel) => Task.WhenAll(table.Routes
        .Where(route => @namespace.Length == 0 || route.Site.Service.Namespace == @namespace).Select(route => CheckAsync(route, cancel)));

    async Task<SiteStatus> CheckAsync(HostRoute route, CancellationToken cancel)
    {
        var (host, site) = (route.Host, route.Site);
        var mayBePlain = table.ServesPlainHttp(host, site, view) || site.Options.Access.AllowsPlainHttp && !nodes.ServeTls;
        var isSecure = table.HasTls(host, site) && !mayBePlain;
        var obstacle = OfRoute(route)
            ?? await byBackend.GetOrAdd(site.Service, service => OfBackendAsync(service, cancel))
            ?? (isSecure ? OfCertificate(host, site) : null);
        var path = site.Pattern is null ? site.Path : site.Path.Replace(@"\.", ".", StringComparison.Ordinal);
        var url = $"{(isSecure ? "https" : "http")}://{(host.Length > 0 ? host : "*")}{path}";
        return new SiteStatus(
            site.Service.Namespace, site.Ingress.Split('/')[1], site.Service.Name, url, obstacle?.State ?? SiteState.Served,
            obstacle?.Message ?? "", nodes.All is [var only] ? only.Member.Name : "");
    }

    Obstacle? OfRoute(HostRoute route)
    {
        if (nodes.All.Length == 0) return new(SiteState.Unserved, IngressNodes.NoneServes);
        if (!nodes.Serve)
            return new(SiteState.Failed, $"its Ingress nodes are down ({string.Join(", ", nodes.All.Select(node => node.Member.Name))}): "
                + "start one of them, or another with --ingress");
        if (route.TakenBy is not { } older) return route.Site.Options.Problem is { } problem ? new(SiteState.Failed, problem) : null;
        var isOfSameOwner = older.StartsWith($"{route.Site.Service.Namespace}/", StringComparison.Ordinal);
        var message = $"the older Ingress {older} has this host and path: delete or change one";
        return new(isOfSameOwner ? SiteState.Unserved : SiteState.Failed, message);
    }

    async Task<Obstacle?> OfBackendAsync(ServiceRef service, CancellationToken cancel)
    {
        var backend = await backends.OfAsync(service, cancel);
        if (!backend.CanServe) return new(backend.IsStarting ? SiteState.NoPod : SiteState.Failed, backend.Problem);
        // Policies admit only the nodes that serve Ingresses. A connection would also keep a service from sleeping.
        var mayConnect = nodes.IncludeSelf && backend is { FindAgain: null, External: null };
        if (!mayConnect) return null;
        const int MaxTried = 3;
        var failure = "";
        foreach (var server in backend.Servers.Take(MaxTried))
        {
            try
            {
                await using var connection = await server.OpenAsync(BackendClient.DefaultConnectTimeout, cancel);
                return null;
            }
            catch (Exception failed) when (failed is SocketException or IOException or TimeoutException)
            {
                failure = $"{server.At} accepts no connection ({failed.Message.TrimEnd('.')})";
            }
        }
        var advice = $"unless it is still starting, check the port of {service}, and that its program listens on all addresses";
        return new(SiteState.Failed, $"{failure}: {advice}");
    }

    Obstacle? OfCertificate(string host, Site site)
    {
        if (site.Options.Access.PassesTlsThrough || table.SecretOf(host) is not { } secret) return null;
        if (!nodes.ServeTls) return new(SiteState.Unserved, "no node serves HTTPS: start one with --ingress-tls 0.0.0.0:443");
        var isOrdered = nodes.OrderCertificates && table.IsOrdered(host);
        if (certificates.Find(host, table, view)?.TargetCertificate is { } certificate && certificate.NotAfter > now.LocalDateTime)
        {
            var isOrphaned = !isOrdered && table.IsOrdered(host) && CertificateOrders.HasIssued(view.ObjectIndex.Find(secret)!);
            return isOrphaned ? new(SiteState.Unrenewed, "no node renews its certificate: start the Ingress's nodes with --acme") : null;
        }
        if (!isOrdered)
            return new(SiteState.Failed, $"it has no valid certificate: {RemedyFor(host)}put one into the Secret {secret.Name}");
        return LastFailureOf(secret) is { } failure
            ? new(SiteState.Failed, $"its certificate was not issued: {failure}")
            : new(SiteState.Pending, "its certificate is being ordered");
    }

    string RemedyFor(string host) => table.IsOrdered(host) ? "start the Ingress's nodes with --acme, or " : "";

    string? LastFailureOf(ObjectName secret) => view.ObjectIndex.OfKind(AcmeAttempt.Kind, secret.Namespace)
        .Select(stored => (stored.CreatedAt, Attempt: AcmeAttempt.Read(stored))).Where(each => each.Attempt.Secret == secret.Name)
        .OrderBy(each => each.CreatedAt).Select(each => each.Attempt.Error).LastOrDefault() is { Length: > 0 } error ? error : null;
}
