using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>An object with its labels encoded. It is rendered only if a metric reads it, so a Secret never is.</summary>
sealed class ObjectRow(byte[] labels, Entry entry, ClusterIndex cluster)
{
    public byte[] Labels => labels;
    public JsonObject Shown => field ??= entry.Render();

    /// <summary>Null for an object that the cluster derives.</summary>
    public ObjectView? Stored => cluster.Find(entry.Name);

    /// <param name="path">Such as <c>["spec", "replicas"]</c>.</param>
    public JsonNode? this[string[] path] => Shown.Below(path);
}

/// <summary>
/// The metrics of one kind, as a table of paths into its objects. They are rendered as for kubectl, so both show the same.
/// </summary>
/// <param name="label">That has the object's name; by default the kind's singular.</param>
sealed class KindSeries(ServedKind kind, string? label = null)
{
    static readonly StateSet Status = new("status", StateSet.Truth), Holds = new("condition", StateSet.Truth);

    readonly List<MetricFamily<ObjectRow>> families = [];

    public IReadOnlyList<MetricFamily<ObjectRow>> Families => families;

    public string Prefix { get; init; } = $"kube_{kind.Singular}";

    /// <summary>For a kind whose whole objects take too long to render.</summary>
    public Func<ClusterIndex, IEnumerable<Entry>> List { get; init; } = kind.List;

    public ObjectRow[] RowsOf(ClusterIndex cluster) =>
    [
        .. List(cluster).DistinctBy(entry => entry.Name).Select(entry => new ObjectRow(
            kind.Namespaced
                ? MetricsText.Encode(("namespace", entry.Name.Namespace), (label ?? kind.Singular, entry.Name.Name))
                : MetricsText.Encode((label ?? kind.Singular, entry.Name.Name)),
            entry, cluster)),
    ];

    public KindSeries Add(string name, string help, Action<MetricsText, ObjectRow> write)
    {
        families.Add(new($"{Prefix}_{name}".TrimEnd('_'), help, write));
        return this;
    }

    /// <summary>A number, truth value, quantity or time, or the length of a list.</summary>
    /// <param name="absent">What a missing field means; null for no sample.</param>
    public KindSeries Field(string name, string path, double? absent = 0)
    {
        var steps = path.Split('.');
        return Add(name, $"The {kind.Kind}'s {path}.", (text, row) => text.Sample(row.Labels, NumberOf(row[steps]) ?? absent));
    }

    public KindSeries Created() => Field("created", "metadata.creationTimestamp", null);

    public KindSeries Labels() => Add("labels", $"The {kind.Kind}'s labels.", (text, row) =>
        text.Series(row.Labels, StateLabels.Of(row.Shown.Below("metadata", "labels").AsTexts())).Value(1));

    public KindSeries Owner() => Add("owner", $"The {kind.Kind}'s owner.", (text, row) =>
        text.Series(row.Labels, StateLabels.OfOwner(StateLabels.OwnerIn(row.Shown.Below("metadata", "ownerReferences")))).Value(1));

    /// <summary>The value is 1, and the fields are labels.</summary>
    public KindSeries Info(string name, params (string Label, string Path, string Absent)[] fields)
    {
        var steps = Array.ConvertAll(fields, field => field.Path.Split('.'));
        return Add(name, $"Describes the {kind.Kind}.", (text, row) =>
        {
            text.Series(row.Labels);
            for (var i = 0; i < fields.Length; i++)
                text.Label(fields[i].Label, row[steps[i]].AsText() is { Length: > 0 } value ? value : fields[i].Absent);
            text.Value(1);
        });
    }

    public KindSeries Phase(params string[] phases)
    {
        var set = new StateSet("phase", phases);
        return Add("status_phase", $"The {kind.Kind}'s phase.", (text, row) =>
            set.Write(text, row.Labels, row.Shown.Below("status", "phase").AsText()));
    }

    public KindSeries Conditions() => Add("status_condition", $"The {kind.Kind}'s conditions.", (text, row) =>
    {
        foreach (var condition in ConditionsOf(row).DistinctBy(one => one.Below("type").AsText()))
            Status.Write(
                text, row.Labels, condition.Below("status").AsText(), MetricsText.Encode(("condition", condition.Below("type").AsText())));
    });

    /// <summary>Only while the object has that condition.</summary>
    public KindSeries Condition(string name, string type) => Add(name, $"The {kind.Kind}'s condition {type}.", (text, row) =>
    {
        if (ConditionOf(row, type) is { } condition) Holds.Write(text, row.Labels, condition.Below("status").AsText());
    });

    public static JsonNode? ConditionOf(ObjectRow row, string type) =>
        ConditionsOf(row).FirstOrDefault(one => one.Below("type").AsText() == type);

    public static double? NumberOf(JsonNode? value) => value?.GetValueKind() switch
    {
        JsonValueKind.True => 1,
        JsonValueKind.False => 0,
        JsonValueKind.Array => value.AsArray().Count,
        JsonValueKind.Number => value.AsInteger() ?? JsonQuantity.Milli(value) / 1000.0,
        JsonValueKind.String when value.AsText().EndsWith('Z') =>
            DateTimeOffset.TryParse(value.AsText(), CultureInfo.InvariantCulture, out var time) ? time.ToUnixTimeSeconds() : null,
        JsonValueKind.String => JsonQuantity.Milli(value) / 1000.0 ?? JsonQuantity.Whole(value),
        _ => null,
    };

    static JsonArray ConditionsOf(ObjectRow row) => row.Shown.Below("status", "conditions") as JsonArray ?? [];
}
