using Gossip.Core.Primitives;

namespace Gossip.Core.Leases;

/// <summary>
/// Grants of other voters that this voter honours after a change of the list. Unlike its own grants, several may name one place:
/// it cannot tell which of them came to a majority.
/// </summary>
sealed class InheritedGrants(TimeSpan term)
{
    readonly Dictionary<(NodeId Holder, PodRun Run), Grant> grants = [];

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
        foreach (var (key, grant) in grants)
            if ((grant.Place == ask.Place || grant.Run.Pod == ask.Run.Pod) && now < grant.Until && key != (sender, ask.Run)) return grant;
        return null;
    }

    void Prune(Instant now)
    {
        if (now < nextPrune) return;
        nextPrune = now + term;
        foreach (var (key, grant) in grants)
            if (grant.Until <= now) grants.Remove(key);
        foreach (var (key, release) in released)
            if (release.Until <= now) released.Remove(key);
    }
}
