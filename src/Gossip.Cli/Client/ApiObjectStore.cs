using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Cli.Client;

/// <summary>The cluster's objects, through a node's API and with the user's rights.</summary>
sealed class ApiObjectStore(NodeClient node) : IObjectStore
{
    public TimeProvider Time => TimeProvider.System;

    public async Task<JsonObject?> FindAsync(ObjectName name, CancellationToken cancel)
    {
        if (ServedKinds.Of(name.Kind) is null) return null;
        var (code, body) = await node.TryAsync(HttpMethod.Get, PathOf(name), null, Expected(name), cancel);
        return code switch
        {
            HttpStatusCode.NotFound => null,
            HttpStatusCode.Forbidden => ObjectMeta.New("v1", name.Kind, name.Name),
            _ => body.Fields(),
        };

        // A user with rights in a namespace may not be allowed to read the Namespace itself. It exists, then.
        static HttpStatusCode[] Expected(ObjectName name) =>
            name.Kind == "Namespace" ? [HttpStatusCode.NotFound, HttpStatusCode.Forbidden] : [HttpStatusCode.NotFound];
    }

    /// <param name="namespace">Empty for all namespaces.</param>
    public async Task<IReadOnlyList<Inventory>> InventoriesAsync(string @namespace, CancellationToken cancel)
    {
        var collection = @namespace.Length == 0 ? "api/v1/configmaps" : CollectionOf(new("ConfigMap", @namespace, ""), "v1");
        HttpStatusCode[] expected = @namespace == Inventory.ComponentsNamespace ? [HttpStatusCode.Forbidden] : [];
        var path = $"{collection}?labelSelector={Uri.EscapeDataString(Inventory.Label)}";
        var (_, list) = await node.TryAsync(HttpMethod.Get, path, null, expected, cancel);
        return list is null ? [] : [.. list.Items("items").OfType<JsonObject>().Select(Inventory.Read).OfType<Inventory>()];
    }

    public Task<bool> CreateAsync(ObjectName name, JsonObject document, CancellationToken cancel) =>
        TryAsync(HttpMethod.Post, CollectionOf(name, document.TextOrNone("apiVersion")), document, [HttpStatusCode.Conflict], cancel);

    /// <summary>A version that the user wrote is a precondition, so its conflict is an error. Only our own is retried.</summary>
    public Task<bool> ReplaceAsync(ObjectName name, JsonObject document, CancellationToken cancel) => TryAsync(
        HttpMethod.Put, PathOf(name, document.TextOrNone("apiVersion")), document,
        document.Annotation(ObjectMeta.Generate).Length > 0
            ? [HttpStatusCode.NotFound, HttpStatusCode.Conflict]
            : [HttpStatusCode.NotFound],
        cancel);

    public Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel) =>
        TryAsync(HttpMethod.Delete, PathOf(name), null, [HttpStatusCode.NotFound], cancel);

    public async Task<Readiness> ReadinessAsync(ObjectName name, CancellationToken cancel)
    {
        var state = await node.FindAsync($"gossip/v1/ready/{name.Namespace}/{name.Kind}/{name.Name}", cancel)
            ?? throw new CliFailure(
                $"the node at {node.Server} is too old to report readiness: upgrade it, or choose another with --server");
        return new Readiness(
            Enum.TryParse<ReadyState>(state.Text("state"), out var known) ? known : ReadyState.Waiting, state.Text("message"));
    }

    async Task<bool> TryAsync(HttpMethod method, string path, JsonNode? body, HttpStatusCode[] expected, CancellationToken cancel) =>
        (await node.TryAsync(method, path, body, expected, cancel)).Body is not null;

    static string CollectionOf(ObjectName name, string apiVersion) =>
        (ServedKinds.Find(apiVersion, name.Kind) ?? ServedKinds.Of(name.Kind)!).CollectionPath(Uri.EscapeDataString(name.Namespace));

    static string PathOf(ObjectName name, string apiVersion = "") => $"{CollectionOf(name, apiVersion)}/{Uri.EscapeDataString(name.Name)}";
}
