using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.OpenApi;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>The paths that tell of the server itself: whether it is well, what it serves, and by which schemas.</summary>
sealed class ServerEndpoints(ClusterAccess cluster, Aggregator aggregator)
{
    static readonly ApiAnswer Ok = new(200, []) { ContentType = "text/plain", Raw = "ok"u8.ToArray() };

    public void Map(Routes routes)
    {
        // A node is alive when this answers, and ready when its loop answers too and no problem fails readiness.
        routes.Get("/healthz/{*check}", _ => Task.FromResult<ApiAnswer?>(Ok));
        routes.Get("/livez/{*check}", _ => Task.FromResult<ApiAnswer?>(Ok));
        routes.Get("/readyz/{*check}", context => ReadinessAsync(context.RequestAborted));
        routes.Get("/", _ => Task.FromResult<ApiAnswer?>(new(200, new JsonObject
        {
            ["paths"] = new JsonArray("/api", "/apis", "/healthz", "/livez", "/metrics", "/openapi/v3", "/readyz", "/version"),
        })));
        routes.Get("/version", _ => Task.FromResult<ApiAnswer?>(new(200, Discovery.VersionInfo())));
        Tell("/api", (context, kinds) => Discovery.CoreVersions(FormOf(context), kinds));
        routes.Get("/apis", async context => Discovery.Groups(
            FormOf(context), (await cluster.KindsAsync(context.RequestAborted)).All,
            await aggregator.DiscoverAsync(withResources: FormOf(context) == AnswerForm.GroupDiscovery, context.RequestAborted))
            with { IsCacheable = true });
        routes.Get("/apis/{group}", async context => Discovery.GroupNamed(
            context.Routed("group"), (await cluster.KindsAsync(context.RequestAborted)).All,
            await aggregator.DiscoverAsync(withResources: false, context.RequestAborted)) ?? Statuses.NotFoundPath(context.Request.Path));
        foreach (var root in (string[])["/api/{version}", "/apis/{group}/{version}"])
            Tell(root, (context, kinds) => Discovery.Resources(context.Routed("group"), context.Routed("version"), kinds));
        Tell("/openapi/v2", (context, kinds) => OpenApiDocuments.Version2(kinds, context.Request.Headers.Accept.ToString()));
        Tell("/openapi/v3/{*root}", (context, kinds) => OpenApiDocuments.Version3(context.Routed("root"), kinds));

        void Tell(string pattern, Func<HttpContext, IReadOnlyList<ServedKind>, ApiAnswer?> answer) => routes.Get(pattern, async context =>
            answer(context, (await cluster.KindsAsync(context.RequestAborted)).All) is { } found
                ? found with { IsCacheable = true }
                : Statuses.NotFoundPath(context.Request.Path));
    }

    async Task<ApiAnswer?> ReadinessAsync(CancellationToken cancel)
    {
        var reply = await cluster.AskAsync(new ReadHealth(), cancel);
        if (reply is not HealthProblems problems)
            throw new NodeAway(reply is Refused refused ? refused.Message : "the node does not respond");
        var reasons = string.Concat(problems.All.Where(one => one.FailsReadiness).Select(one => $"[-]{one.Type} failed: {one.Message}\n"));
        return reasons.Length == 0 ? Ok
            : new ApiAnswer(503, []) { ContentType = "text/plain", Raw = Encoding.UTF8.GetBytes($"{reasons}readyz check failed\n") };
    }

    static AnswerForm FormOf(HttpContext context) => Accepts.Negotiate(context.Request, AnswerForm.GroupDiscovery);
}
