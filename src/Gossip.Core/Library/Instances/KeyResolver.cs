using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.State;
using Gossip.Core.Tables.Instances;

namespace Gossip.Core.Instances;

/// <summary>
/// Decides which stored key a spelling means. The exact spelling comes first, because release 0.5 made an instance for each one.
/// </summary>
sealed class KeyResolver(InstanceIndex instances, GroupRecords records, IMemberList members)
{
    public string Resolve(string set, string key, KeyFormat format)
    {
        if (Exists(InstanceId.Of(set, key))) return key;
        if (instances.Spellings.FindAlias(set, key) is { } alias) return alias.Key;
        if (KeySpellings.Canonical(key, format) is not { } canonical || HasOlderHost()) return key;
        if (Exists(InstanceId.Of(set, canonical))) return canonical;

        // The state of a stopped instance is known only by the hash of its key.
        var stored = instances.Spellings.FindKey(set, canonical)
            ?? KeySpellings.Usual(canonical, format).FirstOrDefault(spelling => HasState(InstanceId.Of(set, spelling)));
        return stored ?? canonical;
    }

    /// <summary>The same id, unless it is that of an alias.</summary>
    public InstanceId Resolve(InstanceId id) => FindAlias(id) is { } alias ? InstanceId.Of(id.Set, alias.Key) : id;

    public bool HasState(InstanceId id) => records.Copy(LockNames.Instance + id.Hash) is not null;

    KeyAlias? FindAlias(InstanceId id) => instances.Spellings.FindAlias(id) is { } alias && !Exists(id) ? alias : null;

    bool Exists(InstanceId id) => instances.Find(id) is not null || HasState(id);

    /// <summary>It would start a second instance under the client's spelling, which would then hide the first.</summary>
    bool HasOlderHost()
    {
        foreach (var member in members.Live)
            if (!member.IsWitness && !member.Supports(Protocol.KeyAliases)) return true;
        return false;
    }
}
