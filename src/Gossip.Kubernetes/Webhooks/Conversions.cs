using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Watching;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// Converts objects between the versions of a kind. A custom kind with a conversion webhook keeps each object in the version that it was
/// stored in, also in its history, and converts on the way to the client. A failure is thrown as <see cref="RequestRejected"/>.
/// Thread-safe.
/// </summary>
sealed class Conversions(ClusterAccess node)
{
    const int TimeoutSeconds = 30, BatchSize = 100;

    /// <summary>Each state of an object is converted once for all of its readers. Each version has its own keys.</summary>
    readonly ConditionalWeakTable<Shown, Shown> converted = [];

    /// <summary>Objects of a kind's history, in that kind's version.</summary>
    public async ValueTask<IEnumerable<Shown>> ShowAsync(ServedKind kind, IEnumerable<Shown> stored, CancellationToken ct)
    {
        if (kind is not CustomKind { HasConversionWebhook: true } custom) return stored;
        var all = stored.ToArray();
        var others = all.Where(one => !converted.TryGetValue(one, out _)).Select(one => (Shown: one, Root: one.Parse()))
            .Where(one => one.Root["apiVersion"].AsText() != kind.ApiVersion);
        foreach (var batch in others.Chunk(BatchSize))
            foreach (var (one, root) in batch.Zip(await CallAsync([.. batch.Select(one => one.Root)], custom, ct)))
                converted.AddOrUpdate(one.Shown, one.Shown with { Json = JsonBytes.Plain(root) });
        return all.Select(one => converted.TryGetValue(one, out var shown) ? shown : one);
    }

    /// <summary>The fields of an object in its kind's storage version.</summary>
    public async ValueTask<ImmutableArray<ObjectField>> StoreAsync(
        ServedKind kind, ObjectName name, ImmutableArray<ObjectField> fields, CancellationToken ct)
    {
        if (kind is not CustomKind { HasConversionWebhook: true, Storage: var storage }) return fields;
        var root = await ConvertAsync(ManifestMapper.ToJson(name, kind.ApiVersion, fields), kind, storage, ct);
        root["metadata"]![CustomKind.StoredVersion] = storage.ApiVersion;
        return [.. DocumentFields.Of(root), .. ManifestMapper.StatusToFields(root),
            .. fields.Where(field => field.Path.StartsWith(DocumentFields.Managed, StringComparison.Ordinal))];
    }

    /// <summary>A subresource's own kind, such as Scale, is the same in all versions.</summary>
    public async ValueTask<JsonObject> ConvertAsync(JsonObject root, ServedKind from, ServedKind to, CancellationToken ct)
    {
        if (root["apiVersion"].AsText() == to.ApiVersion || root["kind"].AsText() != from.Kind || from == to && to is not CustomKind)
            return root;
        if (to is CustomKind { HasConversionWebhook: true } custom) return (await CallAsync([root], custom, ct))[0];
        var shown = to.AsShown(from.Normalize(root));
        shown["apiVersion"] = to.ApiVersion;
        return shown;
    }

    async Task<JsonObject[]> CallAsync(JsonObject[] objects, CustomKind to, CancellationToken ct)
    {
        var request = new JsonObject
        {
            ["desiredAPIVersion"] = to.ApiVersion,
            ["objects"] = new JsonArray([.. objects.Select(one => one.DeepClone())]),
        };
        var webhook = to.ConversionWebhook();
        try
        {
            var response = await new WebhookClient(webhook.Below("clientConfig"), webhook.Below("conversionReviewVersions"), TimeoutSeconds)
                .ReviewAsync("apiextensions.k8s.io", "ConversionReview", request, node, await node.LookAsync(ct), ct);
            if (response.Below("result", "status").AsText() != "Success")
                throw new UpstreamFailure(response.Below("result", "message").AsText() is { Length: > 0 } why ? why : "it gave no reason");
            return response["convertedObjects"] is JsonArray results && results.Count == objects.Length
                ? [.. objects.Zip(results, (before, after) => Accept(before, after, to))]
                : throw new UpstreamFailure($"it did not return {objects.Length} objects");
        }
        catch (UpstreamFailure failure)
        {
            throw new RequestRejected(Statuses.InternalError(
                $"conversion webhook for {objects[0]["apiVersion"].AsText()}, Kind={to.Kind} failed: {failure.Message}"));
        }
    }

    /// <summary>Of the metadata, a webhook may change only labels and annotations.</summary>
    static JsonObject Accept(JsonObject before, JsonNode? after, CustomKind to)
    {
        if (after is not JsonObject result || result["apiVersion"].AsText() != to.ApiVersion || result["kind"].AsText() != to.Kind
            || result.Below("metadata", "name").AsText() != before.Below("metadata", "name").AsText())
            throw new UpstreamFailure($"it did not return {before.Below("metadata", "name").AsText()} as a {to.Kind} of {to.ApiVersion}");
        var metadata = (JsonObject)before["metadata"]!.DeepClone();
        foreach (var field in (ReadOnlySpan<string>)["labels", "annotations"])
        {
            metadata.Remove(field);
            if (result.Below("metadata", field) is JsonObject pairs)
                metadata[field] = new JsonObject(pairs.AsTexts().Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
        }
        result["metadata"] = metadata;
        return to.Normalize(result);
    }
}
