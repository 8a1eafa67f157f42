using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Proxying;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Exchanges one AdmissionReview or ConversionReview with a webhook.</summary>
/// <param name="Config">Its <c>clientConfig</c>.</param>
/// <param name="Versions">The review versions that it accepts, the preferred one first.</param>
sealed record WebhookClient(JsonNode? Config, JsonNode? Versions, long TimeoutSeconds)
{
    /// <summary>The <c>response</c> to a <c>request</c>.</summary>
    /// <exception cref="UpstreamFailure"/>
    public async Task<JsonObject> ReviewAsync(
        string group, string kind, JsonObject request, ClusterAccess node, ClusterIndex cluster, CancellationToken ct)
    {
        var version = (Versions as JsonArray ?? []).Select(one => one.AsText()).FirstOrDefault(one => one is "v1" or "v1beta1") ?? "v1";
        var uid = Guid.NewGuid().ToString();
        request["uid"] = uid;
        var (upstream, path) = Reach(cluster);
        var review = await node.Upstreams.CallAsync(
            upstream, $"{path}?timeout={TimeoutSeconds}s",
            new JsonObject { ["kind"] = kind, ["apiVersion"] = $"{group}/{version}", ["request"] = request },
            TimeSpan.FromSeconds(TimeoutSeconds), ct);
        if (review["response"] is not JsonObject response) throw new UpstreamFailure($"the {kind} has no response");
        if (version != "v1") return response; // v1beta1 required none of the following
        if (review["apiVersion"].AsText() != $"{group}/v1" || review["kind"].AsText() != kind)
            throw new UpstreamFailure($"expected a response with apiVersion {group}/v1 and kind {kind}");
        return response["uid"].AsText() == uid ? response : throw new UpstreamFailure($"expected response.uid=\"{uid}\"");
    }

    (Upstream Upstream, string Path) Reach(ClusterIndex cluster)
    {
        var bundle = Config.Below("caBundle").AsText();
        if (Config.Below("service") is JsonObject service)
        {
            var (backends, problem) = ServiceBackends.Of(cluster, service);
            var host = ServiceBackends.HostOf(service);
            var path = new Microsoft.AspNetCore.Http.PathString(service["path"].AsText() is ['/', ..] given ? given : "/");
            return problem is null
                ? (new Upstream(backends, $"{host}:{service["port"] ?? 443}", new UpstreamTls(host, bundle)), path.ToUriComponent())
                : throw new UpstreamFailure(problem.Message);
        }
        if (!Uri.TryCreate(Config.Below("url").AsText(), UriKind.Absolute, out var url) || url.Scheme != Uri.UriSchemeHttps)
            throw new UpstreamFailure("clientConfig has neither a service nor an https URL");
        return (new Upstream([new Backend(url.IdnHost, url.Port)], url.Authority, new UpstreamTls(url.IdnHost, bundle)), url.AbsolutePath);
    }
}
