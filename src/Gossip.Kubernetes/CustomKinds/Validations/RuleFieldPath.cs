using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.CustomKinds.Validations;

/// <summary>A rule's <c>fieldPath</c>, such as <c>.labels['a.b']</c>.</summary>
static class RuleFieldPath
{
    /// <summary>As errors spell it, such as <c>labels[a.b]</c>; null if the schema has no such field.</summary>
    public static string? Normalize(string path, CelSchema schema)
    {
        var normal = "";
        while (path.Length > 0)
        {
            if (Take(ref path) is not { } name) return null;
            if (schema.Properties.TryGetValue(name, out var inner)) normal += normal.Length == 0 ? name : $".{name}";
            else if (schema is { JsonType: "object", Element: not null }) normal += $"[{name}]";
            else return null;
            schema = inner ?? schema.Element!;
        }
        return normal;
    }

    static string? Take(ref string path)
    {
        var isQuoted = path.StartsWith("['", StringComparison.Ordinal);
        var end = isQuoted ? path.IndexOf("']", 2, StringComparison.Ordinal) : $"{path}.".IndexOfAny(['.', '['], 1);
        if (end < 0 || !isQuoted && path[0] != '.') return null;
        var name = isQuoted ? path[2..end].Replace(@"\'", "'").Replace(@"\\", @"\") : path[1..end];
        path = path[(isQuoted ? end + 2 : end)..];
        return name;
    }
}
