namespace Gossip.Core.Tables.Instances;

/// <summary>Finds stored keys by another spelling. A key that is canonical or plain text, and has no alias, takes no entry.</summary>
sealed class SpellingIndex
{
    readonly Dictionary<(string Set, string Canonical), List<string>> keys = [], stoppedKeys = []; // looked up only
    readonly Dictionary<InstanceId, string> stopped = []; // looked up only
    readonly Dictionary<InstanceId, KeyAlias> byInstance = [], bySpelling = []; // looked up only
    readonly Dictionary<(string Set, string? Canonical), KeyAlias> byValue = []; // looked up only

    /// <summary>The unusual keys of stopped instances that have a state. Their order is undefined.</summary>
    public IReadOnlyDictionary<InstanceId, string> Stopped => stopped;

    /// <summary>The first of the value's non-canonical keys, in ordinal order.</summary>
    public string? FindKey(string set, string canonical) => keys.GetValueOrDefault((set, canonical))?.Min(StringComparer.Ordinal);

    /// <summary>The value's unusual keys whose instances were stopped with a state, in ordinal order.</summary>
    public IEnumerable<string> FindStoppedKeys(string set, string canonical) =>
        (stoppedKeys.GetValueOrDefault((set, canonical)) ?? []).Order(StringComparer.Ordinal);

    /// <summary>Whether its row has an alias or a stopped instance's key, and so may outlast the instance.</summary>
    public bool HasSpelling(InstanceId instance) => byInstance.ContainsKey(instance) || stopped.ContainsKey(instance);

    /// <param name="spelling">The id that the alias would have as a key.</param>
    public KeyAlias? FindAlias(InstanceId spelling) => bySpelling.GetValueOrDefault(spelling);

    /// <summary>By any spelling of its value.</summary>
    public KeyAlias? FindAlias(string set, string spelling) => KeySpellings.Canonicals(spelling)
        .Select(canonical => byValue.GetValueOrDefault((set, canonical))).FirstOrDefault(alias => alias is not null);

    public KeyAlias? AliasOf(InstanceId instance) => byInstance.GetValueOrDefault(instance);

    public void Add(Instance instance) => Add(keys, instance.Id.Set, instance.Key);

    public void Remove(Instance instance) => Remove(keys, instance.Id.Set, instance.Key);

    public void SetStoppedKey(InstanceId instance, string? key)
    {
        if (stopped.Remove(instance, out var old)) Remove(stoppedKeys, instance.Set, old);
        if (key is null) return;
        stopped[instance] = key;
        Add(stoppedKeys, instance.Set, key);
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

    static void Add(Dictionary<(string Set, string Canonical), List<string>> index, string set, string key)
    {
        foreach (var canonical in KeySpellings.OtherCanonicals(key))
            if (!index.TryAdd((set, canonical), [key])) index[(set, canonical)].Add(key);
    }

    static void Remove(Dictionary<(string Set, string Canonical), List<string>> index, string set, string key)
    {
        foreach (var canonical in KeySpellings.OtherCanonicals(key))
        {
            var value = (set, canonical);
            index[value].Remove(key);
            if (index[value].Count == 0) index.Remove(value);
        }
    }
}
