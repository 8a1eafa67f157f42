using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security;
using Microsoft.AspNetCore.Http;

namespace Gossip.Cli;

/// <summary>A witness has no API. On loopback it serves only what setup, key rotation, <c>members</c> and monitoring need.</summary>
static class WitnessPaths
{
    static readonly string[] Status = ["/healthz", "/livez", "/readyz", "/metrics", "/version", "/gossip/v1/members"];

    /// <summary>Null for a request that it serves.</summary>
    public static ApiAnswer? Reject(HttpRequest request, string node) =>
        request.Path.Value is var path && (path is "/gossip/v1/voters" or "/gossip/v1/keys" or "/gossip/v1/invite" or ApiTunnel.Path
            || HttpMethods.IsGet(request.Method) && (Status.Contains(path) || path == $"/api/v1/nodes/{node}"))
            ? null
            : Statuses.Missing($"{node} is a witness, which serves no API: use another node");
}
