using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Plans;
using Gossip.Node;
using Gossip.Node.Cluster;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gossip.Kubernetes.Embedding;

/// <summary>Calls the API's own endpoints in memory, so that a manifest gets the same defaults and checks as from kubectl.</summary>
sealed partial class NodeManifests : IGossipManifests
{
    const string ApplyQuery = "?fieldManager=gossip-app&force=true";

    /// <summary>Hosts that start together apply the same objects at the same time.</summary>
    const int MaxAttempts = 10;
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    readonly GossipNode node;
    readonly ILogger logger;
    readonly Lazy<Func<HttpContext, Task<ApiAnswer?>>> route;

    public NodeManifests(GossipNode node)
    {
        (this.node, logger) = (node, node.App.Logger);
        route = new(() => Routes.Build(
            new ObjectEndpoints(new ClusterAccess(node.AskAsync, node.ClusterTime, null, node.ChangesSinceAsync)).Map));
    }

    public async Task ApplyAsync(string manifest, CancellationToken cancel = default)
    {
        var set = ManifestReader.Read("manifest", manifest);
        Plan(set, view: null);
        await new NodeGossip(node).JoinedAsync(cancel);
        var plan = Plan(set, await node.LookAsync(cancel));
        foreach (var warning in plan.Warnings) LogWarning(warning.ToString());
        var documents = set.Manifests.ToDictionary(one => ManifestValidator.NameOf(one)!.Value, one => one.Root);
        foreach (var step in plan.Steps) await SendAsync(HttpMethods.Patch, step, documents[step.Name], cancel);
    }

    public async Task DeleteAsync(string manifest, CancellationToken cancel = default)
    {
        var plan = Plan(ManifestReader.Read("manifest", manifest), view: null);
        await new NodeGossip(node).JoinedAsync(cancel);
        foreach (var step in plan.Steps.Reverse()) await SendAsync(HttpMethods.Delete, step, document: null, cancel);
    }

    static ApplyPlan Plan(ManifestSet set, ClusterView? view)
    {
        var plan = Planner.Plan(set, view);
        if (!plan.IsSound)
            throw new GossipRefusedException($"The manifest is invalid, so nothing was changed:\n{string.Join('\n', plan.Faults)}");
        return plan.Steps.IsEmpty ? throw new GossipRefusedException("The manifest has no objects.") : plan;
    }

    async Task SendAsync(string method, PlanStep step, JsonObject? document, CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            var context = new DefaultHttpContext { RequestAborted = cancel };
            (context.Request.Method, context.Request.Path) = (method, new PathString($"/{step.CollectionPath}/{step.Name.Name}"));
            if (document is not null)
            {
                (context.Request.QueryString, context.Request.ContentType) = (new QueryString(ApplyQuery), MediaTypes.ApplyPatch);
                context.Request.Body = new MemoryStream(JsonBytes.Plain(document));
            }
            var answer = await RouteAsync(context);
            if (answer.Code < 300 || answer.Code == StatusCodes.Status404NotFound && document is null) return;
            if (answer.Code is not (StatusCodes.Status409Conflict or StatusCodes.Status503ServiceUnavailable) || attempt == MaxAttempts)
                throw new GossipRefusedException($"{step.Name} was rejected: {answer.Body["message"].AsText()}");
            await Task.Delay(RetryDelay, node.App.Time, cancel);
        }
    }

    async Task<ApiAnswer> RouteAsync(HttpContext context)
    {
        try
        {
            return (await route.Value(context))!; // Only streams have no answer.
        }
        catch (NodeAway away)
        {
            return Statuses.Unavailable(away.Message);
        }
    }

    [LoggerMessage(150, LogLevel.Warning, "{Warning}")]
    partial void LogWarning(string warning);
}
