using Gossip.Core.Requests;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Models;
using Gossip.Kubernetes.Patching;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Webhooks;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// The paths of objects. Group, version and resource are parameters of the routes, since users define kinds while the node runs.
/// </summary>
sealed class ObjectEndpoints(ClusterAccess cluster)
{
    public void Map(Routes routes)
    {
        foreach (var root in (string[])["/api/{version}", "/apis/{group}/{version}"])
            foreach (var collection in (string[])[root + "/{plural}", root + "/namespaces/{namespace}/{plural}"])
            {
                routes.Get(collection + "/{name?}", By(Reads.AnswerAsync));
                routes.Map(collection, By(WriteAsync), "POST");
                routes.Map(collection + "/{name}", By(WriteAsync), "PUT");
                routes.Map(collection + "/{name}", By(async call => await Patcher.PatchAsync(call)), "PATCH");
                routes.Map(collection + "/{name?}", By(Deleter.AnswerAsync), "DELETE");
                routes.Map(collection + "/{name}/{subresource}", By(SubresourceAsync));
            }
        routes.Map("/api/{version}/namespaces/{namespace}/{plural}/{name}/{subresource}/{**rest}", By(SubresourceAsync));
        // With parameters for these two, the route would also take every method that no object in a namespace has.
        routes.Map("/api/{version}/nodes/{name}/proxy/{**rest}", context =>
        {
            (context.Request.RouteValues["plural"], context.Request.RouteValues["subresource"]) = ("nodes", ProxySubresource.Name);
            return By(SubresourceAsync)(context);
        });
    }

    /// <summary>POST and PUT.</summary>
    public static async Task<ApiAnswer?> WriteAsync(ApiCall call)
    {
        var path = call.Path;
        if (path.Kind.Namespaced && path.Namespace.Length == 0)
            return Statuses.NotAllowed($"POST to /namespaces/NAMESPACE/{path.Kind.Plural}");
        var (body, refused) = await Body.ReadAsync(call.Request);
        return refused ?? await new Writer(call.Cluster).WriteAsync(call.Write, body, call.Gone);
    }

    Func<HttpContext, Task<ApiAnswer?>> By(Func<ApiCall, Task<ApiAnswer?>> answer) => async context =>
    {
        var path = ResourcePath.Of(context, KindSet.BuiltIn) ?? await CustomPathAsync(context);
        if (path is null) return Statuses.NotFoundPath(context.Request.Path);
        if (path.Kind.Deprecation.Length > 0) AnswerWriter.Warn(context.Response, path.Kind.Deprecation);
        if (path.Kind is not FormerKind former) return await answer(new ApiCall(context, path, cluster));
        var call = new ApiCall(context, path with { Kind = former.Successor }, cluster) { Former = former };
        return await answer(call) is { } given ? former.Show(given) : null;
    };

    /// <summary>The kind's definition may have been created through another node a moment ago.</summary>
    async Task<ResourcePath?> CustomPathAsync(HttpContext context)
    {
        var cancel = context.RequestAborted;
        if (ResourcePath.Of(context, await cluster.KindsAsync(cancel)) is { } known) return known;
        if (context.Routed("group") is not { Length: > 0 } group) return null;
        var definition = CustomResourceDefinitionKind.Instance.Name("", $"{context.Routed("plural")}.{group}");
        await cluster.AskAsync(new RefreshObject(definition), cancel);
        return ResourcePath.Of(context, await cluster.KindsAsync(cancel));
    }

    static async Task<ApiAnswer?> SubresourceAsync(ApiCall call)
    {
        var path = call.Path;
        if (call.Context.Routed("rest").Length > 0 && path.Subresource != ProxySubresource.Name)
            return Statuses.NotFoundPath(call.Request.Path);
        if (path.Kind.Subresources.FirstOrDefault(known => known.Name == path.Subresource) is not { } subresource)
            return path.Subresource == ManifestMapper.Status && ModelFields.HasStatus(path.Kind.Model)
                ? await StatusWrites.AnswerComputedAsync(call)
                : Statuses.NotFoundPath($"{path.Kind.Plural}/{path.Subresource} is not supported");
        if (!subresource.Methods.Contains(call.Request.Method))
            return Statuses.NotAllowed($"{call.Request.Method} is not allowed on {path.Kind.Plural}/{path.Subresource}");
        // These three fetch the object themselves. The others look at this node's copy, which must have what a get would find.
        if (subresource.Name is not (ManifestMapper.Status or "scale" or ProxySubresource.Name))
            await call.Cluster.RefreshAsync(path.Kind.Name(path.Namespace, path.Name), call.Gone);
        if (subresource.Discovered?.Kind is { } options && options.EndsWith("Options", StringComparison.Ordinal))
            await SubresourceAdmission.ConnectAsync(call, options);
        return await subresource.AnswerAsync(call);
    }
}
