using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Embedding;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Cli.Client;

/// <summary>The cluster's objects, through a node's API and with the user's rights.</summary>
/// <param name="collections">The paths of objects whose kinds only the cluster knows.</param>
sealed class ApiObjectStore(NodeClient node, IReadOnlyDictionary<ObjectName, string>? collections = null) : IObjectStore
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200), MaxDeletion = TimeSpan.FromMinutes(5);

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public bool Matches(JsonObject present, JsonObject document) => WriterObjectStore.MatchesShown(present, document);

    public async Task<JsonObject?> FindAsync(ObjectName name, CancellationToken cancel)
    {
        if (ServedKinds.Of(name.Kind) is null && collections?.ContainsKey(name) != true) return null;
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

    public Task<bool> ReplaceAsync(ObjectName name, JsonObject document, bool hasPrecondition, CancellationToken cancel) => TryAsync(
        HttpMethod.Put, PathOf(name, document.TextOrNone("apiVersion")) + (hasPrecondition ? "" : "?mayMerge=true"), document,
        [HttpStatusCode.NotFound, HttpStatusCode.Conflict], cancel);

    public Task<Rejection?> CheckReplaceAsync(ObjectName name, JsonObject document, CancellationToken cancel) =>
        CheckAsync(node.PutAsync($"{PathOf(name, document.TextOrNone("apiVersion"))}?dryRun=All", document, cancel));

    public Task<Rejection?> CheckCreateAsync(ObjectName name, JsonObject document, JsonObject? @namespace, CancellationToken cancel)
    {
        var planned = $"{PlannedCreate.Parameter}={Uri.EscapeDataString(PlannedCreate.In(@namespace).NamespaceLabels)}";
        return CheckAsync(
            node.PostAsync($"{CollectionOf(name, document.TextOrNone("apiVersion"))}?dryRun=All&{planned}", document, cancel));
    }

    public Task<Rejection?> CheckDeleteAsync(ObjectName name, CancellationToken cancel) =>
        CheckAsync(node.DeleteAsync($"{PathOf(name)}?dryRun=All", cancel));

    static async Task<Rejection?> CheckAsync(Task dryRun)
    {
        try
        {
            await dryRun;
            return null;
        }
        catch (CliFailure rejected) when (rejected.Status is not null)
        {
            return new Rejection(rejected.Message, IsInvalid: rejected.Status == HttpStatusCode.UnprocessableEntity);
        }
    }

    /// <summary>A Job runs once, so a new one takes the place of any of this name.</summary>
    public async Task RecreateAsync(ObjectName name, JsonObject job, CancellationToken cancel)
    {
        await DeleteAsync(name, cancel);
        for (var started = Time.GetTimestamp(); !await CreateAsync(name, job, cancel); await Task.Delay(RetryDelay, cancel))
            if (Time.GetElapsedTime(started) > MaxDeletion) throw new CliFailure($"{name} is still being deleted: apply its file again");
    }

    public Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel) =>
        TryAsync(HttpMethod.Delete, PathOf(name), null, [HttpStatusCode.NotFound], cancel);

    public async Task<Readiness> ReadinessAsync(ObjectName name, CancellationToken cancel) =>
        Readiness.Read(await node.GetAsync($"gossip/v1/ready/{name.Namespace}/{name.Kind}/{name.Name}", cancel));

    public async Task<string> LogAsync(string @namespace, string pod, string container, LogQuery query, CancellationToken cancel)
    {
        var path = $"{PathOf(new("Pod", @namespace, pod))}/log?container={Uri.EscapeDataString(container)}&tailLines={query.Tail}";
        try
        {
            using var reader = new StreamReader(await node.StreamAsync(query.Previous ? $"{path}&previous=true" : path, cancel));
            return await reader.ReadToEndAsync(cancel);
        }
        catch (Exception unread) when (unread is CliFailure or IOException or HttpRequestException)
        {
            return "";
        }
    }

    async Task<bool> TryAsync(HttpMethod method, string path, JsonNode? body, HttpStatusCode[] expected, CancellationToken cancel) =>
        (await node.TryAsync(method, path, body, expected, cancel)).Body is not null;

    string CollectionOf(ObjectName name, string apiVersion) => collections?.GetValueOrDefault(name)
        ?? (ServedKinds.Find(apiVersion, name.Kind) ?? ServedKinds.Of(name.Kind)!).CollectionPath(Uri.EscapeDataString(name.Namespace));

    string PathOf(ObjectName name, string apiVersion = "") => $"{CollectionOf(name, apiVersion)}/{Uri.EscapeDataString(name.Name)}";
}
