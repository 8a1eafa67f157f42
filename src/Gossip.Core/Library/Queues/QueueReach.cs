using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>Tells whether the live hosts have all jobs. Only then does a search of their queues show that a job does not exist.</summary>
sealed class QueueReach(QueueHost host)
{
    readonly Dictionary<NodeId, Instant> lostAt = [];

    public void OnMember(in MemberChange change, Instant now)
    {
        if (!change.ChangesLiveness) return;
        foreach (var node in lostAt.Keys)
            if (node == change.Node || host.Members.Find(node) is null) lostAt.Remove(node);
        if (change is { Before.IsLive: true, After: { State: MemberState.Dead, IsWitness: false } }) lostAt[change.Node] = now;
    }

    /// <summary>Whether this host knows its peers, or has waited for them as long as a queue does.</summary>
    public bool HasJoined(Instant now)
    {
        var looksForPeers = host.Members.Authority.State == AuthorityState.Unjoined && !host.Rejoin.IsCurrent;
        return host.KnowsPeers(now) && !(looksForPeers && host.Rejoin.IsInShortWait(now));
    }

    /// <summary>The names of the hosts that were lost lately, if they are enough to have all copies of a job.</summary>
    /// <param name="queues">Those that the live hosts know.</param>
    public IEnumerable<string> MissingHomes(IEnumerable<string> queues, Instant now)
    {
        NodeId[] lost = [.. lostAt.Where(one => IsRecent(one.Value, now) && !host.Members.IsDeleted(one.Key)).Select(one => one.Key)];
        var minCopies = queues.Select(queue => host.SpecOf(queue).Copies).DefaultIfEmpty(QueueSpec.Default.Copies).Min();
        return lost.Length < minCopies ? [] : lost.Select(host.Members.NameOf).Order(StringComparer.Ordinal);
    }

    /// <summary>
    /// The names of the hosts that are still missing, and were lost too close together for the others to replace a job's copies.
    /// </summary>
    public string[] LostHomes(int copies)
    {
        Member[] missing = [.. host.Members.Missing().Where(member => !member.IsWitness)];
        var homes = missing.Where(one => missing.Count(other => MayBeLostTogether(one.Id, other.Id)) >= copies);
        return [.. homes.Select(member => member.Name).Order(StringComparer.Ordinal)];
    }

    /// <summary>This host does not know the time of a loss from before its start.</summary>
    bool MayBeLostTogether(NodeId one, NodeId other) =>
        !lostAt.TryGetValue(one, out var first) || !lostAt.TryGetValue(other, out var second)
        || (first < second ? IsRecent(first, second) : IsRecent(second, first));

    /// <summary>Hosts can be gone for good, so they count only as long as the cluster waits for the other side of a partition.</summary>
    bool IsRecent(Instant at, Instant now) => now - at < host.Timings.PartitionGrace;
}
