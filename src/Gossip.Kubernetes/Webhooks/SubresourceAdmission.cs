using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Admission of subresource requests that store nothing of their own: connections, evictions, bindings and tokens.</summary>
static class SubresourceAdmission
{
    /// <returns>The body after mutation.</returns>
    public static async Task<JsonObject> CreateAsync(ApiCall call, JsonObject body, bool dryRun) =>
        (await call.Cluster.Admission.ReviewAsync(await OfAsync(call, Operation.Create, body) with { DryRun = dryRun }, call.Gone))!;

    /// <summary>The object of a CONNECT is its query, as a PodExecOptions or the like. A patch of it has no effect.</summary>
    public static async Task ConnectAsync(ApiCall call, string kind)
    {
        var options = new JsonObject { ["kind"] = kind, ["apiVersion"] = "v1" };
        if (call.Path.Subresource == Proxying.ProxySubresource.Name) options["path"] = $"/{call.Context.Routed("rest")}";
        else
        {
            foreach (var flag in (ReadOnlySpan<string>)["stdin", "stdout", "stderr", "tty"])
                if (QueryValues.IsTrue(call.Query[flag])) options[flag] = true;
            if (call.Query["container"].ToString() is { Length: > 0 } container) options["container"] = container;
            if (call.Query["command"] is { Count: > 0 } command) options["command"] = new JsonArray([.. command.Select(word => word)]);
        }
        await call.Cluster.Admission.ReviewAsync(await OfAsync(call, Operation.Connect, options), call.Gone);
    }

    static async Task<AdmissionRequest> OfAsync(ApiCall call, Operation operation, JsonObject body)
    {
        var (kind, @namespace, name, subresource) = call.Path;
        return new(await call.Cluster.LookAsync(call.Gone), operation, kind, kind.Name(@namespace, name), subresource) { Object = body };
    }
}
