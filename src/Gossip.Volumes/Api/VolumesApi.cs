using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Volumes.Api;

/// <summary>
/// <c>/gossip/v1/volumes</c>, and below it <c>NAMESPACE/CLAIM/</c> with <c>files</c>, <c>move</c> or <c>promote</c>. Roles name those as
/// subresources of claims. Any node serves them, and calls the volume's owner. <c>/gossip/v1/survival</c> is for those who may list pods.
/// </summary>
sealed class VolumesApi(Func<GossipNode?> node) : IApiModule
{
    const string Root = "/gossip/v1/volumes", SurvivalPath = "/gossip/v1/survival", Resource = "persistentvolumeclaims";

    public ModuleRequest? Match(HttpRequest request) => PermissionFor(request) is { } needed ? new ModuleRequest("volumes", needed) : null;

    public async Task HandleAsync(HttpContext context, Permissions permissions)
    {
        var (asked, cancel) = (PermissionFor(context.Request)!, context.RequestAborted);
        var volumes = (node()?.Current?.Volumes as VolumeService)?.Context
            ?? throw new RequestRejected(Statuses.Unavailable("the node is starting: try again in a moment"));
        if (asked.Resource != Resource)
        {
            var seesClaims = permissions.Allow(asked with { Resource = Resource });
            var report = SurvivalList.Read(await volumes.Cluster.LookAsync(cancel), asked.Namespace, seesClaims);
            await AnswerWriter.WriteAsync(context, new ApiAnswer(StatusCodes.Status200OK, report));
            return;
        }
        if (asked.Verb == "list")
        {
            var query = context.Request.Query;
            var list = await VolumeList.ReadAsync(volumes, asked.Namespace, query["node"].ToString(), query["measure"] != "false", cancel);
            await AnswerWriter.WriteAsync(context, new ApiAnswer(StatusCodes.Status200OK, list));
            return;
        }
        var view = await volumes.Cluster.LookAsync(cancel);
        var claim = view.ObjectIndex.Find(new ObjectName(PersistentVolumeClaimKind.Kind, asked.Namespace, asked.Name))
            ?? throw new RequestRejected(
                Statuses.Missing($"there is no claim {asked.Name} in the namespace {asked.Namespace}: see 'gossip volume list'"));
        var call = new ClaimCall(context, volumes, claim, view);
        try
        {
            await (asked switch
            {
                { Verb: "get" } => call.ReadFilesAsync(),
                { Verb: "update" } when HttpMethods.IsDelete(context.Request.Method) => call.RemoveFileAsync(),
                { Verb: "update" } => call.WriteFilesAsync(),
                { Subresource: "promote" } => call.PromoteAsync(),
                _ => call.MoveAsync(),
            });
        }
        catch (IOException error) when (!context.Response.HasStarted && error is not BadHttpRequestException)
        {
            throw new RequestRejected(Statuses.Unavailable(call.Explain(error)));
        }
    }

    public ApiAnswer Translate(HttpContext context, ApiAnswer error) => error;

    static Permission? PermissionFor(HttpRequest request)
    {
        if (request is { Method: "GET", Path.Value: SurvivalPath })
            return new Permission("list", "", "pods", request.Query["namespace"].ToString());
        if (request.Path.Value is not { } path || !path.StartsWith(Root, StringComparison.Ordinal)) return null;
        return (request.Method, path[Root.Length..].Split('/')) switch
        {
            ("GET", [""]) => new Permission("list", "", Resource, request.Query["namespace"].ToString()),
            ("GET", ["", { Length: > 0 } space, { Length: > 0 } name, "files"]) => Of("get", space, name, "files"),
            ("PUT" or "DELETE", ["", { Length: > 0 } space, { Length: > 0 } name, "files"]) => Of("update", space, name, "files"),
            ("POST", ["", { Length: > 0 } space, { Length: > 0 } name, ("move" or "promote") and var part]) =>
                Of("create", space, name, part),
            _ => null,
        };

        static Permission Of(string verb, string space, string name, string part) =>
            new(verb, "", Resource, space, name) { Subresource = part };
    }
}
