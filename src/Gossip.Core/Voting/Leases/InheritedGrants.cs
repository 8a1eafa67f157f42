using Gossip.Core.Primitives;

namespace Gossip.Core.Leases;

/// <summary>
/// Grants of other voters that this voter honours after a change of the list. Unlike its own grants, several may name one place:
/// it cannot tell which of them came to a majority.
/// </summary>
sealed class InheritedGrants(TimeSpan term)
{
    readonly Dictionary<(NodeId Holder, PodRun Run), Grant> grants = [];

    /// <summary>The keys of the grants, under their place and under their pod's hash. Removed ones stay until the next pruning.</summary>
    readonly Dictionary<ulong, List<(NodeId Holder, PodRun Run)>> index = [];

    /// <summary>A release can overtake the copy of its grant, so it is remembered for a term.</summary>
    readonly Dictionary<(NodeId Holder, PodRun Run), (ulong Number, Instant Until)> released = [];
    Instant nextPrune;

    /// <summary>Some may have expired.</summary>
    public IEnumerable<Grant> All => grants.Values;

    public void Add(in Grant grant)
    {
        var key = (grant.Holder, grant.Run);
        if (released.TryGetValue(key, out var release) && grant.Number <= release.Number) return;
        var known = grants.GetValueOrDefault(key, grant);
        Index(grant);
        grants[key] = grant with
        {
            Number = Math.Max(known.Number, grant.Number),
            Until = known.Until > grant.Until ? known.Until : grant.Until,
        };
    }

    public void Release(NodeId holder, in LeaseEnd end, Instant now)
    {
        Prune(now);
        var key = (holder, end.Run);
        released[key] = (Math.Max(end.Number, released.GetValueOrDefault(key).Number), now + term);
        if (grants.TryGetValue(key, out var grant) && grant.Number <= end.Number) grants.Remove(key);
    }

    public void Remove(NodeId holder, PodRun run) => grants.Remove((holder, run));

    /// <summary>An unexpired grant of the same pod or place to another holder or run.</summary>
    public Grant? Conflict(NodeId sender, in LeaseAsk ask, Instant now)
    {
        Prune(now);
        if (grants.Count == 0) return null;
        foreach (var hash in (ReadOnlySpan<ulong>)[ask.Place, ask.Run.Pod.Hash()])
            foreach (var key in index.GetValueOrDefault(hash) ?? [])
            {
                if (key == (sender, ask.Run) || !grants.TryGetValue(key, out var grant)) continue;
                if ((grant.Place == ask.Place || grant.Run.Pod == ask.Run.Pod) && now < grant.Until) return grant;
            }
        return null;
    }

    void Index(in Grant grant)
    {
        foreach (var hash in (ReadOnlySpan<ulong>)[grant.Place, grant.Run.Pod.Hash()])
        {
            if (!index.TryGetValue(hash, out var keys)) index[hash] = keys = [];
            if (!keys.Contains((grant.Holder, grant.Run))) keys.Add((grant.Holder, grant.Run));
        }
    }

    void Prune(Instant now)
    {
        if (now < nextPrune) return;
        nextPrune = now + term;
        index.Clear();
        foreach (var (key, grant) in grants)
            if (grant.Until <= now) grants.Remove(key);
            else Index(grant);
        foreach (var (key, release) in released)
            if (release.Until <= now) released.Remove(key);
    }
}
