using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Groups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Queues;

/// <summary>
/// How a queue is stored. Hosts without its handler must agree on that too, so it is a ConfigMap, a kind that every release keeps. A queue
/// with the defaults needs none.
/// </summary>
sealed record QueueSpec(int Shards, int Copies, int MinCopies, GroupRules Rules)
{
    public const int MaxCopies = 5;

    const string Prefix = "gossip-queue-", Namespace = "kube-system";

    /// <summary>A finished item keeps its payload, so that it can run again.</summary>
    public bool KeepsPayloads { get; init; }

    public static QueueSpec Default { get; } = new(1, 2, 1, GroupRules.None);

    public static ObjectName NameOf(string queue) => new(ConfigMapKind.Kind, Namespace, Prefix + queue);

    /// <summary>The queue that a ConfigMap is for, or null.</summary>
    public static string? QueueOf(ObjectName config) =>
        config.Name.StartsWith(Prefix, StringComparison.Ordinal) && config == NameOf(config.Name[Prefix.Length..])
            ? config.Name[Prefix.Length..]
            : null;

    public static QueueSpec Of(string queue, Catalog objects) => objects.Find(NameOf(queue)) is { } stored ? Read(stored.Json) : Default;

    /// <summary>A value that is missing, or that somebody has edited beyond its limits, reads as the default.</summary>
    public static QueueSpec Read(Func<string, ReadOnlyMemory<byte>> field)
    {
        var copies = Number("copies", MaxCopies) ?? Default.Copies;
        return new QueueSpec(
            Number("shards", QueueSlots.Total) ?? Default.Shards, copies, Number("minCopies", copies) ?? Default.MinCopies,
            Text("affinity") is { } affinity && affinity != GroupRules.None.Affinity
                ? GroupRules.TryRead(affinity) ?? GroupRules.None
                : GroupRules.None)
        {
            KeepsPayloads = Text("keepPayloads") == "true",
        };

        string? Text(string key) =>
            JsonTexts.TryParse(field($"data.{key}")) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

        int? Number(string key, int max) =>
            int.TryParse(Text(key), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max
                ? number
                : null;
    }

    public bool Matches(QueueSpec other) => this with { Rules = other.Rules } == other && Rules.Affinity == other.Rules.Affinity;

    public ObjectField[] ToFields() =>
    [
        Field("affinity", Rules.Affinity), Field("copies", Copies), Field("keepPayloads", KeepsPayloads ? "true" : "false"),
        Field("minCopies", MinCopies), Field("shards", Shards),
    ];

    static ObjectField Field(string key, object value) => new(
        $"data.{key}", Encoding.UTF8.GetBytes(JsonValue.Create(Convert.ToString(value, CultureInfo.InvariantCulture))!.ToJsonString()));
}
