using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>
/// Says how two pod templates differ, with one line for each field. Only images and resources show their values, because users put
/// credentials into commands, variables and annotations.
/// </summary>
static class TemplateChanges
{
    const int MaxListed = 8;
    const string RestartedAt = $"metadata.annotations.{DashboardAction.RestartedAt}";

    public static IEnumerable<string> Between(JsonNode? before, JsonNode? after)
    {
        string[] all = [.. Compare("", before, after)];
        return all.Length <= MaxListed ? all : [.. all[..MaxListed], $"and {all.Length - MaxListed} more"];
    }

    static IEnumerable<string> Compare(string path, JsonNode? before, JsonNode? after)
    {
        if (JsonNode.DeepEquals(before, after)) return [];
        var isEntryAddedOrRemoved = path.EndsWith(']') && (before is null || after is null);
        var isVariable = path.EndsWith(']') && path.Contains(".env[", StringComparison.Ordinal);
        if (isEntryAddedOrRemoved || isVariable || PartsOf(before) is not { } old || PartsOf(after) is not { } parts)
            return [Describe(path, before, after)];
        return old.Keys.Union(parts.Keys).SelectMany(key => Compare(path + key, old.GetValueOrDefault(key), parts.GetValueOrDefault(key)));
    }

    /// <summary>By what each adds to the path. Null for a value, and for a list whose entries have no names of their own.</summary>
    static Dictionary<string, JsonNode?>? PartsOf(JsonNode? node) => node switch
    {
        null => [],
        JsonObject members => members.ToDictionary(member => $".{member.Key}", member => member.Value),
        JsonArray list when list.Select(NameOf).Where(name => name.Length > 0).Distinct().Count() == list.Count =>
            list.ToDictionary(entry => $"[{NameOf(entry)}]"),
        _ => null,
    };

    static string NameOf(JsonNode? entry) => entry is JsonObject members ? members["name"].AsText() : "";

    static string Describe(string path, JsonNode? before, JsonNode? after)
    {
        var field = path.StartsWith(".spec.", StringComparison.Ordinal) ? path[".spec.".Length..] : path.TrimStart('.');
        if (field == RestartedAt) return "a restart";
        var showsValue = field.EndsWith("].image", StringComparison.Ordinal) || field.Contains("].resources.", StringComparison.Ordinal);
        if (showsValue) return $"{field}: {before?.ToString() ?? "none"} → {after?.ToString() ?? "none"}";
        return $"{field} {(before is null ? "added" : after is null ? "removed" : "changed")}";
    }
}
