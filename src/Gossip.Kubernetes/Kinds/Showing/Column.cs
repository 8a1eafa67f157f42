using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>One thing to show, rendered only if it is chosen.</summary>
readonly record struct Entry(ObjectName Name, Func<JsonObject> Render)
{
    /// <summary>As long as this is the same, so is what is rendered; null when that is not known beforehand.</summary>
    public ulong? Stamp { get; init; }

    /// <summary>Null for anything but an ordinary replica.</summary>
    public PodOutline? Outline { get; init; }

    /// <summary>What is rendered needs no defaults filled in.</summary>
    public bool HasDefaults { get; init; }
}

/// <summary>A column of kubectl's table.</summary>
/// <param name="Cell">From the rendered object; the time is for ages.</param>
/// <param name="Wide">Shown by <c>-o wide</c> only.</param>
sealed record Column(
    string Name, Func<JsonObject, DateTimeOffset, JsonNode?> Cell, bool Wide = false, string Type = "string", string Format = "")
{
    public static readonly Column OfName = new("Name", (shown, _) => shown.Below("metadata", "name").AsText(), Format: "name");

    /// <summary>The text or number at a path.</summary>
    /// <param name="path">Steps with dots between.</param>
    /// <param name="otherwise">What it is where nothing is there.</param>
    public static Column At(string name, string path, string otherwise = "<none>")
    {
        var steps = path.Split('.');
        return new Column(name, (shown, _) => shown.Below(steps) is JsonValue value && value.ToString() is { Length: > 0 } text ? text
            : otherwise);
    }

    public static readonly Column OfAge = new("Age", (shown, now) => Ages.Since(shown.Below("metadata", "creationTimestamp"), now));
}

/// <summary>A field that <c>--field-selector</c> may ask for.</summary>
/// <param name="Name">As it is asked for.</param>
/// <param name="At">Where it is in the shown object, when that is elsewhere.</param>
/// <param name="Default">What it is where it is absent.</param>
sealed record SelectableField(string Name, string? At = null, string Default = "")
{
    /// <summary>The field that counts where this one is absent.</summary>
    public string? Otherwise { get; init; }

    public static implicit operator SelectableField(string name) => new(name);
}

/// <summary>What the cells of tables are made of.</summary>
static class Cells
{
    public static long Number(JsonNode? node) => node.AsInteger() ?? 0;

    public static string PhaseOrTerminating(JsonObject shown) =>
        shown.Below("metadata", "deletionTimestamp") is null ? shown.Below("status", "phase").AsText() : "Terminating";

    public static string OrNone(string text) => text.Length == 0 ? "<none>" : text;

    /// <summary>A map of labels as kubectl prints it.</summary>
    public static string Pairs(JsonNode? map) => OrNone(string.Join(",", map.AsTexts().Select(pair => $"{pair.Key}={pair.Value}")));

    public static int Count(JsonNode? map) => (map as JsonObject)?.Count ?? (map as JsonArray)?.Count ?? 0;

    /// <summary>A field of each item of a list that has it.</summary>
    public static IEnumerable<string> Texts(JsonNode? list, string field) =>
        (list as JsonArray ?? []).Select(item => item.Below(field).AsText()).Where(text => text.Length > 0);

    /// <summary>Of a selector of labels.</summary>
    public static string Selector(JsonNode? selector) =>
        selector is not null && Core.Templates.Selector.TryRead(JsonBytes.Of(selector), out _) is { } read
            ? OrNone(LabelSelector.Format(read))
            : "<none>";

    /// <summary>As kubectl shortens them: <c>RWO,ROX</c>.</summary>
    public static string AccessModes(JsonNode? modes) => string.Join(",", (modes as JsonArray ?? []).Select(mode => mode.AsText() switch
    {
        "ReadWriteOnce" => "RWO",
        "ReadOnlyMany" => "ROX",
        "ReadWriteMany" => "RWX",
        "ReadWriteOncePod" => "RWOP",
        var other => other,
    }));
}
