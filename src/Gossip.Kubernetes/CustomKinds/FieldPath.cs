namespace Gossip.Kubernetes.CustomKinds;

/// <summary>A definition's path to one field, such as <c>.spec.labels['a.b/c']</c>.</summary>
static class FieldPath
{
    /// <summary>For scale subresources and selectable fields, which take only names with dots before them.</summary>
    public static string[]? Plain(string path) => path.Length == 0 || path.Contains('[') ? null : Parse(path);

    /// <summary>The names in a path; null if it has another form.</summary>
    public static string[]? Parse(string path)
    {
        List<string> steps = [];
        while (path.Length > 0)
        {
            var (open, close) = path switch
            {
                ['.', ..] => (".", ""),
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
