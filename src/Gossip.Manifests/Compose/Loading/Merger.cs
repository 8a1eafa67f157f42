using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>How a later file overrides an earlier one, and a service the one that it extends. Both are in the long syntax.</summary>
static class Merger
{
    /// <summary>A reset key stays as a marker, because it also applies to the next merge: first <c>extends</c>, then the files.</summary>
    /// <param name="path">As <see cref="ComposeKey.Path"/>.</param>
    /// <param name="isNamed">The keys of these mappings are names, which are no part of a path.</param>
    public static Entry Merge(Entry under, Entry over, string path, ExpansionBudget budget, bool isNamed = false)
    {
        if (over.Tag.Length > 0 || !under.IsSet) return over;
        if (!over.IsSet) return under.Map is null ? over : under;
        if (under.List is not null && over.List is not null)
            return IsReplaced(path) ? over : budget.Spend(over.AsList(Unique([.. under.List, .. over.List], path)));
        if (under.Map is null || over.Map is null) return over;
        if (path == "services.logging" && (under["driver"].Text, over["driver"].Text) is ({ } one, { } other) && one != other) return over;
        var merged = under with { Tag = "" };
        foreach (var (key, value) in over.Map)
        {
            budget.Spend(ExpansionBudget.ValueBytes + path.Length + key.Length, value);
            var below = isNamed ? path : ComposeKeys.Join(path, key);
            merged = merged.With(key, Merge(under[key], value, below, budget, !isNamed && ComposeKeys.Find(below)?.Shape == Shape.Named));
        }
        return merged;
    }

    /// <summary>An item replaces an earlier one with the same identity, in its place.</summary>
    public static IEnumerable<Entry> Unique(IEnumerable<Entry> items, string path)
    {
        if (IsReplaced(path)) return items;
        var unique = new OrderedDictionary<string, Entry>(StringComparer.Ordinal);
        foreach (var item in items) unique[IdentityOf(item, path)] = item;
        return unique.Values;
    }

    public static Entry WithoutResets(Entry entry) => entry.Map is null
        ? entry with { Tag = "" }
        : entry.AsMap(entry.Map.Where(field => field.Value.Tag != YamlKeys.Reset).Select(field => (field.Key, WithoutResets(field.Value))))
            with
        { Tag = "" };

    static bool IsReplaced(string path) => path is "services.command" or "services.entrypoint" or "services.healthcheck.test";

    static string IdentityOf(Entry item, string path) => path switch
    {
        "services.ports" => $"{item["host_ip"].Text} {item["published"].Text} {item["target"].Text} {item["protocol"].Text}",
        "services.volumes" => item["target"].ToString(),
        "services.devices" => item["target"].Or(item["source"]).ToString(),
        "services.secrets" or "services.configs" => item["target"].Or(item.AsText($"/{item["source"].Text}")).ToString(),
        "services.env_file" => item["path"].ToString(),
        _ => item.ToString(),
    };
}
