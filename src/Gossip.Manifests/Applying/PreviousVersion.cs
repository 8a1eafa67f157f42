using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>
/// An application's objects as they were before its last change. Each namespace's objects are kept in a Secret of that namespace, so
/// only those who could read a Secret's values before can read them there.
/// </summary>
/// <param name="Inventory">Of that version.</param>
sealed record PreviousVersion(Inventory Inventory, IReadOnlyList<JsonObject> Objects)
{
    const string SecretType = "gossip.dev/previous-version", ContentKey = "content";

    /// <summary>
    /// Whoever has the role <c>edit</c> can forge the Secret, so a rollback writes only what that role could write itself.
    /// Claims are left out, because a volume cannot go back.
    /// </summary>
    public static bool Covers(ObjectName name) =>
        name.Namespace.Length > 0 && EditRole.Writes(name.Kind) && name.Kind != "PersistentVolumeClaim";

    /// <param name="present">The objects that the inventory lists, as the cluster has them.</param>
    public static PreviousVersion Of(Inventory inventory, IEnumerable<JsonObject> present) =>
        new(inventory, [.. present.Select(AsDocument)]);

    /// <summary>The version before the application's current one. Null if none was saved.</summary>
    public static async Task<PreviousVersion?> FindAsync(IObjectStore store, Inventory current, CancellationToken cancel)
    {
        var own = await ReadAsync(store, current, current.Namespace, cancel);
        // The revision is counted when an apply has finished, so after an interrupted one both are the same.
        if (own.Below("revision").AsInteger() is not { } revision || current.Revision - revision is not (0 or 1)) return null;
        List<JsonObject> objects = [];
        foreach (var @namespace in OtherNamespaces(own).Prepend(current.Namespace))
        {
            var content = @namespace == current.Namespace ? own : await ReadAsync(store, current, @namespace, cancel);
            if (content.Below("revision").AsInteger() != revision) return null;
            objects.AddRange((content.Below("objects") as JsonArray ?? []).OfType<JsonObject>()
                .Where(root => NameOf(root).Namespace == @namespace && Covers(NameOf(root))));
        }
        return new PreviousVersion(current with { Record = own.Below("record").AsTexts().ToDictionary() }, objects);
    }

    public static async Task DeleteAsync(IObjectStore store, Inventory application, CancellationToken cancel)
    {
        var own = await ReadAsync(store, application, application.Namespace, cancel);
        foreach (var @namespace in OtherNamespaces(own).Append(application.Namespace))
            await store.DeleteAsync(SecretOf(application, @namespace), cancel);
    }

    /// <exception cref="GossipRefusedException">It is too large.</exception>
    public async Task SaveAsync(IObjectStore store, Func<PlannedChange, Task> write, CancellationToken cancel)
    {
        var saved = await ReadAsync(store, Inventory, Inventory.Namespace, cancel);
        // Another host, or an apply that was interrupted, saved it while it was still whole.
        if (saved.Below("revision").AsInteger() == Inventory.Revision) return;
        string[] others = [.. Objects.Select(root => NameOf(root).Namespace).Except([Inventory.Namespace])];
        foreach (var unused in OtherNamespaces(saved).Except(others)) await store.DeleteAsync(SecretOf(Inventory, unused), cancel);
        foreach (var @namespace in others.Append(Inventory.Namespace))
        {
            var objects = Objects.Where(root => NameOf(root).Namespace == @namespace).Select(root => root.DeepClone());
            var content = new JsonObject { ["revision"] = Inventory.Revision, ["objects"] = new JsonArray([.. objects]) };
            if (@namespace == Inventory.Namespace)
            {
                content["namespaces"] = new JsonArray([.. others.Select(other => (JsonNode)other)]);
                content["record"] = new JsonObject(Inventory.Record.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
            }
            var name = SecretOf(Inventory, @namespace);
            var secret = ObjectMeta.New("v1", name.Kind, name.Name);
            secret["type"] = SecretType;
            secret["data"] = new JsonObject { [ContentKey] = Compress(content) };
            await write(PlannedChange.Verbatim(name, secret, await store.FindAsync(name, cancel)));
        }
    }

    public Application ToApplication()
    {
        var application = new Application(Inventory.Format, Inventory.Name, Inventory.Namespace);
        foreach (var root in Objects) application.Add(root, "previous version", default);
        foreach (var (key, value) in Inventory.Record) application.Record[key] = value;
        return application;
    }

    static JsonObject AsDocument(JsonObject present)
    {
        var document = AppliedKeys.WithoutAdded(present);
        document.Remove(DocumentFields.Status);
        foreach (var field in DocumentFields.ServerSet.Except(["name", "namespace"])) document["metadata"]!.AsObject().Remove(field);
        return document;
    }

    static ObjectName NameOf(JsonObject root) =>
        new(root["kind"].AsText(), root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText());

    static ObjectName SecretOf(Inventory application, string @namespace)
    {
        var name = $"gossip.previous.{application.Format}.{application.Name}";
        return new("Secret", @namespace, @namespace == application.Namespace ? name : $"{name}.{application.Namespace}");
    }

    static IEnumerable<string> OtherNamespaces(JsonNode? content) =>
        (content.Below("namespaces") as JsonArray ?? []).Select(name => name.AsText()).Where(name => Names.Label(name) is null).Distinct();

    static string Compress(JsonObject content)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal)) gzip.Write(JsonBytes.Plain(content));
        return Convert.ToBase64String(packed.ToArray()) is { Length: < Limits.ObjectBytes } text
            ? text
            : throw new GossipRefusedException("its objects do not fit into one Secret");
    }

    /// <summary>Null if the Secret is missing or damaged.</summary>
    static async Task<JsonNode?> ReadAsync(IObjectStore store, Inventory application, string @namespace, CancellationToken cancel)
    {
        var secret = await store.FindAsync(SecretOf(application, @namespace), cancel);
        if (Base64.TryRead(secret.Below("data", ContentKey).AsText()) is not { Length: > 0 } packed) return null;
        try
        {
            using var gzip = new GZipStream(new MemoryStream(packed), CompressionMode.Decompress);
            using var json = new MemoryStream();
            var buffer = new byte[64 * 1024];
            // A forged one could expand a thousandfold.
            while (json.Length <= ManifestLimits.InputBytes && gzip.Read(buffer) is > 0 and var read) json.Write(buffer, 0, read);
            return JsonNode.Parse(json.ToArray(), documentOptions: new() { AllowDuplicateProperties = false });
        }
        catch (Exception damaged) when (damaged is InvalidDataException or JsonException)
        {
            return null;
        }
    }
}
