using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Streams;

namespace Gossip.Node.Runtimes;

/// <summary>Finds the image that a pod on this node would get for a name, without pulling its layers.</summary>
static class ImageLookup
{
    /// <exception cref="ImageUnavailable">Says why there is none.</exception>
    public static async Task<ImageDescription> DescribeAsync(
        ImageQuery query, ClusterView view, IImageService? store, IEngineImages? engine, CancellationToken cancel)
    {
        query = query with { Credentials = CredentialsIn(query.Namespace, view.ObjectIndex) };
        if (engine is not null && query.Policy != PullPolicy.Always && store?.IsPushedName(query.Image, view) != true
            && await engine.DescribeAsync(query, cancel).ConfigureAwait(false) is { } present) return present;
        return store is not null
            ? await store.DescribeAsync(query, cancel).ConfigureAwait(false)
            : throw new ImageUnavailable(
                ImageUnavailable.PullFailed, "this node has no image store. Add the package Gossip.Images, and call UseImages()");
    }

    /// <summary>Those of the default ServiceAccount, which the pods of a Compose project have.</summary>
    static ImmutableArray<RegistryCredential> CredentialsIn(string @namespace, ObjectIndex objects)
    {
        JsonElement Field(string kind, string name, string path) =>
            JsonTexts.TryParse(objects.Find(new ObjectName(kind, @namespace, name))?[path] ?? default) ?? default;

        var secrets = Field(ServiceAccountKind.Kind, ServiceAccountKind.Default, "imagePullSecrets");
        if (secrets.ValueKind != JsonValueKind.Array) return [];
        return CredentialReader.Read(
            secrets.EnumerateArray().Select(item => JsonTexts.Text(item, "name")).OfType<string>(),
            (name, key) => Field(SecretKind.Kind, name, $"data.{key}") is { ValueKind: JsonValueKind.String } text
                && text.TryGetBytesFromBase64(out var bytes) ? bytes : default);
    }
}
