using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>An index from the labels of a namespace to the names of objects.</summary>
sealed class NamesByLabel
{
    readonly Dictionary<string, HashSet<ObjectName>> names = new(StringComparer.Ordinal); // looked up only
    readonly Dictionary<ObjectName, string[]> keys = []; // looked up only

    /// <summary>In no order.</summary>
    public IReadOnlyCollection<ObjectName> this[string key] => names.GetValueOrDefault(key) ?? (IReadOnlyCollection<ObjectName>)[];

    /// <summary>One for each label. The last stands for the whole namespace, which a selector with only expressions needs.</summary>
    public static string[] KeysOf(string @namespace, IEnumerable<KeyValuePair<string, string>> labels) =>
        [.. labels.Select(label => $"{@namespace}/{label.Key}={label.Value}"), @namespace];

    public void Put(ObjectName name, string[] under)
    {
        Remove(name);
        keys.Add(name, under);
        foreach (var key in under)
            if (!names.TryAdd(key, [name])) names[key].Add(name);
    }

    public void Remove(ObjectName name)
    {
        if (!keys.Remove(name, out var under)) return;
        foreach (var key in under)
            if (names[key].Remove(name) && names[key].Count == 0) names.Remove(key);
    }
}
