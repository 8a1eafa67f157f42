using Gossip.Core.Locks;
using Gossip.Core.State;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>
/// Decides which stored key a spelling means. The exact spelling comes first, because stored data may have an instance for each.
/// </summary>
sealed class KeyResolver(InstanceIndex instances, StateRouter state)
{
    /// <param name="done">Given the stored key, or why that is unknown. Called at once unless partitions must be asked.</param>
    public void Resolve(string set, string key, KeyFormat format, Turn turn, Action<string, string?, Turn> done)
    {
        // The first pass only collects the spellings that it depends on.
        HashSet<string> unknown = [];
        var resolved = Resolve(set, key, format, id => HasRecord(id) || Collect(id));
        if (unknown.Count == 0) done(resolved, null, turn);
        else
            state.Client.Find(unknown, turn, (found, error, later) =>
                done(Resolve(set, key, format, id => HasRecord(id) || found.Contains(GroupOf(id))), error, later));

        bool Collect(InstanceId id)
        {
            if (IsInPartitions(set)) unknown.Add(GroupOf(id));
            return false;
        }
    }

    /// <summary>The same id, unless it is that of an alias.</summary>
    public InstanceId Resolve(InstanceId id) => FindAlias(id) is { } alias ? InstanceId.Of(id.Set, alias.Key) : id;

    /// <summary>Whether a stopped instance's alias or unusual key must stay, because it may lead to a state.</summary>
    public void NeedsSpelling(InstanceId id, Turn turn, Action<bool> done)
    {
        var hasSpelling = instances.Spellings.HasSpelling(id) || (instances.Find(id) is { } found && KeySpellings.IsUnusual(found.Key));
        var mustAsk = IsInPartitions(id.Set) && hasSpelling && !HasRecord(id);
        if (mustAsk) state.Client.Find([GroupOf(id)], turn, (found, error, _) => done(found.Count > 0 || error is not null));
        else done(IsInPartitions(id.Set) || HasRecord(id));
    }

    string Resolve(string set, string key, KeyFormat format, Func<InstanceId, bool> hasState)
    {
        var exact = InstanceId.Of(set, key);
        if (instances.Find(exact) is not null) return key;

        var other = instances.Spellings.FindAlias(set, key)?.Key ?? FindOther(set, key, format, hasState);
        return other == key || hasState(exact) ? key : other;
    }

    string FindOther(string set, string key, KeyFormat format, Func<InstanceId, bool> hasState)
    {
        if (KeySpellings.Canonical(key, format) is not { } canonical) return key;
        var id = InstanceId.Of(set, canonical);
        if (instances.Find(id) is not null || hasState(id)) return canonical;

        // The state of a stopped instance is known only by the hash of its key.
        var candidates = instances.Spellings.FindStoppedKeys(set, canonical).Concat(KeySpellings.Usual(canonical, format));
        var stored = instances.Spellings.FindKey(set, canonical)
            ?? candidates.FirstOrDefault(spelling => hasState(InstanceId.Of(set, spelling)));
        return stored ?? canonical;
    }

    /// <summary>Instances that are not exclusive have no state, and must not depend on the hosts that have the others'.</summary>
    bool IsInPartitions(string set) =>
        state.Host.Layout.IsPartitioned && (instances.FindSet(set) is not { } stored || InstanceIndex.MayHaveState(stored));

    /// <summary>Of a state that has not been migrated yet.</summary>
    bool HasRecord(InstanceId id) => state.Host.Records.Copy(GroupOf(id)) is not null;

    static string GroupOf(InstanceId id) => LockNames.Instance + id.Hash;

    KeyAlias? FindAlias(InstanceId id) =>
        instances.Spellings.FindAlias(id) is { } alias && instances.Find(id) is null && !HasRecord(id) ? alias : null;
}
