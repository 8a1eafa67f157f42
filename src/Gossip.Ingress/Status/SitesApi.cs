using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Status;

/// <summary><c>GET /gossip/v1/sites?namespace=NAME</c>, for those who may list Ingresses there.</summary>
/// <param name="look">Gives null while the node starts.</param>
sealed class SitesApi(Func<CancellationToken, Task<ClusterView>?> look, TimeProvider clock) : IApiModule
{
    public ModuleRequest? Match(HttpRequest request) => request is { Method: "GET", Path.Value: "/gossip/v1/sites" }
        ? new ModuleRequest("sites", new Permission("list", "networking.k8s.io", "ingresses", NamespaceOf(request)))
        : null;

    public async Task HandleAsync(HttpContext context, Permissions permissions)
    {
        var cancel = context.RequestAborted;
        var view = await (look(cancel) ?? throw new RequestRejected(Statuses.Unavailable("the node is starting: try again in a moment")));
        var sites = await new SiteCheck(view, clock.GetUtcNow()).RunAsync(NamespaceOf(context.Request), cancel);
        var body = new JsonObject { ["sites"] = new JsonArray([.. sites.Select(site => site.ToJson())]) };
        await AnswerWriter.WriteAsync(context, new ApiAnswer(StatusCodes.Status200OK, body));
    }

    public ApiAnswer Translate(HttpContext context, ApiAnswer error) => error;

    static string NamespaceOf(HttpRequest request) => request.Query["namespace"].ToString();
}
