namespace Gossip.Core.Tables.Instances;

/// <summary>Finds stored keys by another spelling. A key that is canonical or plain text, and has no alias, takes no entry.</summary>
sealed class SpellingIndex
{
    readonly Dictionary<(string Set, string Canonical), List<string>> keys = []; // looked up only
    readonly Dictionary<InstanceId, KeyAlias> byInstance = [], bySpelling = []; // looked up only
    readonly Dictionary<(string Set, string? Canonical), KeyAlias> byValue = []; // looked up only

    /// <summary>The first of the value's non-canonical keys, in ordinal order.</summary>
    public string? FindKey(string set, string canonical) => keys.GetValueOrDefault((set, canonical))?.Min(StringComparer.Ordinal);

    /// <param name="spelling">The id that the alias would have as a key.</param>
    public KeyAlias? FindAlias(InstanceId spelling) => bySpelling.GetValueOrDefault(spelling);

    /// <summary>By any spelling of its value.</summary>
    public KeyAlias? FindAlias(string set, string spelling) => KeySpellings.Canonicals(spelling)
        .Select(canonical => byValue.GetValueOrDefault((set, canonical))).FirstOrDefault(alias => alias is not null);

    public KeyAlias? AliasOf(InstanceId instance) => byInstance.GetValueOrDefault(instance);

    public void Add(Instance instance)
    {
        foreach (var canonical in KeySpellings.OtherCanonicals(instance.Key))
        {
            var value = (instance.Id.Set, canonical);
            if (!keys.TryAdd(value, [instance.Key])) keys[value].Add(instance.Key);
        }
    }

    public void Remove(Instance instance)
    {
        foreach (var canonical in KeySpellings.OtherCanonicals(instance.Key))
        {
            var value = (instance.Id.Set, canonical);
            keys[value].Remove(instance.Key);
            if (keys[value].Count == 0) keys.Remove(value);
        }
    }

    public void SetAlias(InstanceId instance, KeyAlias? alias)
    {
        if (AliasOf(instance) == alias) return;
        if (byInstance.Remove(instance, out var old))
        {
            bySpelling.Remove(InstanceId.Of(instance.Set, old.Spelling));
            byValue.Remove((instance.Set, old.Value));
        }
        if (alias is null) return;
        byInstance[instance] = alias;
        byValue[(instance.Set, alias.Value)] = alias;
        bySpelling[InstanceId.Of(instance.Set, alias.Spelling)] = alias;
    }
}
