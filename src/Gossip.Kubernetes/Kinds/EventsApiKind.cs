using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>The same events in <c>events.k8s.io/v1</c>, where some fields have other names. They are stored as core events.</summary>
[method: SetsRequiredMembers]
sealed class EventsApiKind() : StoredKind(typeof(Eventsv1Event), "ev")
{
    static readonly (string Core, string Own)[] Renamed =
    [
        ("involvedObject", "regarding"), ("message", "note"), ("reportingComponent", "reportingController"), ("source", "deprecatedSource"),
        ("firstTimestamp", "deprecatedFirstTimestamp"), ("lastTimestamp", "deprecatedLastTimestamp"), ("count", "deprecatedCount"),
    ];

    public static readonly EventsApiKind Instance = new();

    static EventKind CoreKind => EventKind.Instance;

    public override string StoredApiVersion => CoreKind.ApiVersion;

    public override string? NameProblem(string name) => CoreKind.NameProblem(name);

    public override IReadOnlyList<SelectableField> SelectableFields { get; } =
    [
        "regarding.kind", "regarding.namespace", "regarding.name", "regarding.uid", "regarding.apiVersion", "regarding.resourceVersion",
        "regarding.fieldPath", "reason", "reportingController", "type",
    ];

    public override IReadOnlyList<Column> Columns { get; } =
        [.. CoreKind.Columns.Select(column => column with { Cell = (shown, now) => column.Cell(Instance.Normalize(shown), now) })];

    public override JsonObject Normalize(JsonObject root)
    {
        var stored = (JsonObject)root.DeepClone();
        foreach (var (core, own) in Renamed)
            if (stored.Remove(own, out var value)) stored[core] = value;
        return stored;
    }

    protected override JsonObject Denormalize(JsonObject stored)
    {
        stored["apiVersion"] = ApiVersion;
        foreach (var (core, own) in Renamed)
            if (stored.Remove(core, out var value)) stored[own] = value;
        // Generated clients require it.
        stored["eventTime"] ??= (stored["deprecatedFirstTimestamp"] ?? stored["metadata"]?["creationTimestamp"])?.ToString()
            .Replace("Z", ".000000Z", StringComparison.Ordinal);
        return stored;
    }

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        CoreKind.List(cluster).Select(Convert);

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => CoreKind.Find(name, cluster) is { } entry ? Convert(entry) : null;

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => CoreKind.Changed(change);

    public override IEnumerable<ObjectView> Expired(ClusterIndex cluster, DateTimeOffset now) => CoreKind.Expired(cluster, now);

    Entry Convert(Entry entry) => entry with { Render = () => Denormalize(entry.Render()) };
}
