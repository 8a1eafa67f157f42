using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// Paths to one field. A definition writes <c>.spec.labels['a.b/c']</c>, and a validation error <c>spec.items[0].labels[a.b/c]</c>.
/// </summary>
static class FieldPath
{
    /// <summary>The names in a path of a definition; null if it has another form.</summary>
    public static string[]? Parse(string path) => Parse(path, allowsUnquoted: false);

    /// <summary>For scale subresources and selectable fields, which take only names with dots before them.</summary>
    public static string[]? Plain(string path) => path.Length == 0 || path.Contains('[') ? null : Parse(path);

    /// <summary>The value at the field that a validation error names; null if nothing is there.</summary>
    public static JsonNode? Find(JsonNode? from, string field)
    {
        if (Parse(field is "" or ['[', ..] ? field : $".{field}", allowsUnquoted: true) is not { } steps) return null;
        foreach (var step in steps)
            from = from is JsonArray items && int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                ? items.ElementAtOrDefault(index)
                : from.Below(step);
        return from;
    }

    static string[]? Parse(string path, bool allowsUnquoted)
    {
        List<string> steps = [];
        while (path.Length > 0)
        {
            var (open, close) = path switch
            {
                ['.', ..] => (".", ""),
                ['[', ..] when allowsUnquoted => ("[", "]"),
                ['[', '\'', ..] => ("['", "']"),
                _ => ("", ""),
            };
            if (open.Length == 0) return null;
            var end = close.Length == 0 ? $"{path}.".IndexOfAny(['.', '['], 1) : path.IndexOf(close, open.Length, StringComparison.Ordinal);
            if (end < 0) return null;
            var name = path[open.Length..end];
            steps.Add(open == "['" ? name.Replace(@"\'", "'").Replace(@"\\", @"\") : name);
            path = path[(end + close.Length)..];
        }
        return [.. steps];
    }
}
