using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// Paths to one field, as in scale subresources, selectable fields and validation errors: <c>.spec.replicas</c>, <c>.items[0]</c>,
/// <c>.metadata.labels['a.b/c']</c>.
/// </summary>
static partial class SimplePath
{
    /// <summary>Null where nothing is there, or the path is of another form.</summary>
    public static JsonNode? Find(JsonNode? from, string path)
    {
        foreach (Match step in Steps().Matches(path))
        {
            if (step.Groups["field"] is { Success: true, Value: var field })
                from = from.Below(field.Replace("\\.", ".", StringComparison.Ordinal));
            else if (step.Groups["at"] is { Success: true, Value: var at })
                from = from is JsonArray items && int.Parse(at, CultureInfo.InvariantCulture) is var number && number < items.Count
                    ? items[number] : null;
        }
        return from;
    }

    /// <summary>As the steps that <c>Below</c> takes; null when it is more than names with dots before them.</summary>
    public static string[]? Plain(string path) =>
        path.StartsWith('.') && path.IndexOfAny(['[', '\\']) < 0 ? path[1..].Split('.') : null;

    [GeneratedRegex(
        @"\.(?<field>(?:[^.\[\\]|\\.)+)|\[(?<at>[0-9]{1,6})\]|\['(?<field>[^']+)'\]",
        RegexOptions.CultureInvariant)]
    private static partial Regex Steps();
}
