using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>What the cluster remembers of an application. It is stored as a ConfigMap in the application's namespace.</summary>
/// <param name="Record">The converter's <see cref="Application.Record"/>.</param>
sealed record Inventory(
    string Format, string Name, string Namespace, IReadOnlyList<ObjectName> Objects, IReadOnlyDictionary<string, string> Record)
{
    /// <summary>The label that marks an inventory. Its value is the format.</summary>
    public const string Label = "gossip.dev/inventory";

    /// <summary>Components in this namespace serve all others.</summary>
    public const string ComponentsNamespace = "gossip-components";

    /// <summary>In the record of a workload that shares its file with others: the file's name, then all their names, a line each.</summary>
    public const string FileKey = "shared-file";

    const string ObjectsKey = "objects", RevisionKey = "revision", PendingKey = "pending", RecordPrefix = "record.";

    /// <summary>How many applies have changed the application.</summary>
    public long Revision { get; init; }

    /// <summary>An apply that changes it has begun and not finished.</summary>
    public bool IsPending { get; init; }

    public ObjectName StoredAs => new("ConfigMap", Namespace, $"gossip.{Format}.{Name}");

    public static Inventory Of(Application application) =>
        new(application.Format, application.Name, application.Namespace,
            [.. application.Objects.Select(application.NameOf)], application.Record);

    /// <summary>Null if the ConfigMap is no inventory.</summary>
    public static Inventory? Read(JsonObject configMap)
    {
        if (configMap.Below("metadata", "name").AsText().Split('.') is not ["gossip", var format, var name]) return null;
        if (configMap.Label(Label) != format) return null;
        var objects = from line in configMap.Below("data", ObjectsKey).AsText().Split('\n')
                      let parts = line.Split('/')
                      where parts.Length is 2 or 3 && parts.All(part => part is not ("" or "." or ".."))
                      select new ObjectName(parts[0], parts.Length == 3 ? parts[1] : "", parts[^1]);
        var record = configMap["data"].AsTexts().Where(entry => entry.Key.StartsWith(RecordPrefix, StringComparison.Ordinal))
            .ToDictionary(entry => entry.Key[RecordPrefix.Length..], entry => entry.Value, StringComparer.Ordinal);
        var revision = configMap.Below("data", RevisionKey).AsText();
        return new Inventory(format, name, configMap.Below("metadata", "namespace").AsText(), [.. objects], record)
        {
            Revision = long.TryParse(revision, CultureInfo.InvariantCulture, out var count) ? count : 0,
            IsPending = configMap.Below("data", PendingKey) is not null,
        };
    }

    public JsonObject ToConfigMap()
    {
        var root = ObjectMeta.New("v1", "ConfigMap", StoredAs.Name).WithLabel(Label, Format);
        root["metadata"]!["namespace"] = Namespace;
        var data = root["data"] = new JsonObject { [ObjectsKey] = string.Join('\n', Objects.Distinct().Order()) };
        if (Revision > 0) data[RevisionKey] = Revision.ToString(CultureInfo.InvariantCulture);
        if (IsPending) data[PendingKey] = "true";
        foreach (var (key, value) in Record.OrderBy(entry => entry.Key, StringComparer.Ordinal)) data[RecordPrefix + key] = value;
        return root;
    }

    public override string ToString() => $"{Format} {Name}";
}
