using System.Text.Json.Nodes;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>Finds kinds and owners in the cluster that a backup is restored into.</summary>
sealed class RestoreTarget(NodeClient node)
{
    readonly Dictionary<string, JsonNode?> responses = new(StringComparer.Ordinal);

    /// <summary>The kinds that the backup defines, which the cluster may not serve yet.</summary>
    public List<CustomKind> NewKinds { get; } = [];

    public static string RootOf(string apiVersion) =>
        apiVersion == "v1" ? "api/v1" : $"apis/{string.Join('/', apiVersion.Split('/', 2).Select(Uri.EscapeDataString))}";

    /// <summary>Keeps the response, also if there is no such object.</summary>
    public async Task<JsonNode?> FindOnceAsync(string path, CancellationToken cancel) =>
        responses.TryGetValue(path, out var known) ? known : responses[path] = await node.FindAsync(path, cancel);

    public async Task<(string Plural, bool IsNamespaced)?> FindServedAsync(string root, string kind, CancellationToken cancel) =>
        ((await FindOnceAsync(root, cancel)).Below("resources") as JsonArray ?? [])
            .FirstOrDefault(one => one.Below("kind").AsText() == kind && !one.Text("name").Contains('/')) is { } served
            ? (served.Text("name"), served["namespaced"]?.ToJsonString() == "true")
            : null;

    /// <summary>Null also for an owner that is being deleted, and would take the restored object with it.</summary>
    public async Task<string?> FindOwnerUidAsync(JsonObject reference, string @namespace, CancellationToken cancel)
    {
        try
        {
            var owner = await PathOfOwnerAsync(reference, @namespace, cancel) is { } path ? await node.FindAsync(path, cancel) : null;
            var isThere = owner is not null && owner.Below("metadata", "deletionTimestamp") is null;
            return isThere ? owner.Below("metadata", "uid").AsText() : null;
        }
        catch (CliFailure refused) when (refused.Status is not null)
        {
            // The server or conversion webhook of the owner's kind may be waiting for the rest of this restore.
            return null;
        }
    }

    /// <summary>By its group, because the version that a reference names may no longer be served.</summary>
    async Task<string?> PathOfOwnerAsync(JsonObject owner, string @namespace, CancellationToken cancel)
    {
        var (apiVersion, kind, name) = (owner["apiVersion"].AsText(), owner["kind"].AsText(), owner["name"].AsText());
        if (apiVersion.Length == 0 || name.Length == 0) return null;
        var group = apiVersion[..(apiVersion.IndexOf('/') + 1)];
        var known = NewKinds.Find(one => one.Kind == kind && $"{one.Group}/" == group);
        var root = known?.Root ?? RootOf(apiVersion);
        var served = known is null ? await FindServedAsync(root, kind, cancel) : (known.Plural, known.Namespaced);
        if (served is not var (plural, isNamespaced) || isNamespaced && @namespace.Length == 0) return null;
        var space = isNamespaced ? $"namespaces/{Uri.EscapeDataString(@namespace)}/" : "";
        return $"{root}/{space}{plural}/{Uri.EscapeDataString(name)}";
    }
}
