using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Watching;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Status;

/// <summary><c>GET /gossip/v1/sites?namespace=NAME</c>, for those who may list Ingresses there.</summary>
/// <param name="node">Gives null while the node starts.</param>
sealed class SitesApi(Func<GossipNode?> node, TimeProvider clock) : IApiModule
{
    /// <summary>The other node may try three pods for 2 s each, and the client waits for 10 s.</summary>
    static readonly TimeSpan RelayTimeout = TimeSpan.FromSeconds(7);

    public ModuleRequest? Match(HttpRequest request) => request is { Method: "GET", Path.Value: "/gossip/v1/sites" }
        ? new ModuleRequest("sites", new Permission("list", "networking.k8s.io", "ingresses", NamespaceOf(request)))
        : null;

    public async Task HandleAsync(HttpContext context, Permissions permissions)
    {
        var cancel = context.RequestAborted;
        var own = node() ?? throw new RequestRejected(Statuses.Unavailable("the node is starting: try again in a moment"));
        var view = await own.LookAsync(cancel);
        var body = await TryRelayAsync(context, own, view);
        if (body is null)
        {
            var sites = await new SiteCheck(view, clock.GetUtcNow()).RunAsync(NamespaceOf(context.Request), cancel);
            body = new JsonObject { ["sites"] = new JsonArray([.. sites.Select(site => site.ToJson())]) };
        }
        await AnswerWriter.WriteAsync(context, new ApiAnswer(StatusCodes.Status200OK, body));
    }

    public ApiAnswer Translate(HttpContext context, ApiAnswer error) => error;

    /// <summary>Only a node that serves Ingresses can connect to their backends. Null if this one is to respond.</summary>
    static async Task<JsonObject?> TryRelayAsync(HttpContext context, GossipNode own, ClusterView view)
    {
        var nodes = new IngressNodes(view);
        if (nodes.IncludeSelf || !nodes.Serve || context.Features.Get<RelayedRequest>() is not null) return null;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeout.CancelAfter(RelayTimeout);
        try
        {
            await using var session = await own.Pods.OpenApiAsync(nodes.Alive[0].Member, timeout.Token);
            await RelayedRequest.Of(context).WriteAsync(session.Input, timeout.Token);
            var head = await RelayedRequest.ReadHeadAsync(session.Output, timeout.Token);
            if (head["code"].AsInteger() != StatusCodes.Status200OK) return null;
            return await JsonNode.ParseAsync(session.Output, cancellationToken: timeout.Token) as JsonObject;
        }
        catch (Exception lost) when (lost is IOException or OperationCanceledException or TimeoutException or JsonException)
        {
            context.RequestAborted.ThrowIfCancellationRequested();
            return null;
        }
    }

    static string NamespaceOf(HttpRequest request) => request.Query["namespace"].ToString();
}
