using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Keeps apart clusters that share a key. Nodes keep sending to the addresses of dead members, which another cluster may use by now. So
/// only members are listened to, and a stranger becomes one only through a member list that this gate accepts. It also
/// keeps out nodes whose release is too old: see <see cref="RejectedPeers"/>.
/// </summary>
sealed class ClusterGate(NodeConfig config, Beliefs beliefs, FormerMembers former)
{
    /// <summary>Longer than the wait between two tries at a seed.</summary>
    static readonly TimeSpan ReportFor = TimeSpan.FromMinutes(1);

    readonly SortedDictionary<NodeAddress, Instant> foreignSeeds = [];

    /// <summary>Members that were heard from at a seed's address although they announce another, such as mapped cloud servers.</summary>
    readonly List<RememberedAddress> aliases = [];

    Instant logAt;

    /// <summary>The id of the voter list, or until that arrives, of the first peer that had one. 0 for none.</summary>
    public ulong Cluster { get; set; }

    public ImmutableArray<NodeAddress> Seeds { get; set; } = config.Seeds;

    /// <summary>The hash of the last seed address that a member had; 0 for none. It survives restarts.</summary>
    public ulong ReachedSeed { get; set; }

    /// <summary>Whether users have stored anything in this node's cluster.</summary>
    public Func<bool> HasObjects { get; set; } = () => true;

    /// <summary>A node that does not found clusters belongs to none until it has been given voters.</summary>
    bool IsOpen => Cluster == 0 && !config.KeepsVoters;

    /// <summary>Whether all messages of an envelope may be read. A name is not enough: two clusters may both have a node-1.</summary>
    public bool IsMember(NodeId sender, ulong boot, NodeAddress from)
    {
        if (beliefs.Rejected.Contains(sender)) return false;
        if (IsOpen || sender == config.Card.Id) return true;
        var known = beliefs.Table.Find(sender) ?? former.Find(sender);
        return known is not null && (known.Incarnation.Boot == boot || known.Address == from);
    }

    public bool Accepts(in Greeting greeting, NodeId sender) =>
        greeting.Target == config.Card.Id && !IsOther(greeting.Cluster) && !beliefs.Rejected.Contains(sender);

    /// <summary>Decides on a peer's member list, and returns the reason for the response.</summary>
    public SyncReason Decide(in MemberSync sync, NodeId sender, Turn turn)
    {
        var theirs = sync.Origin.Cluster;
        if (!Accepts(sync, sender))
        {
            if (IsOther(theirs)) Report(sync.ReplyTo, theirs, turn);
            return SyncReason.Rejected;
        }
        if (!beliefs.Rejected.Admits(sender, sync.Members.ToArray(), turn)) return SyncReason.Rejected;
        foreignSeeds.Remove(sync.ReplyTo);
        // Until its members have arrived, the seed's cluster must still be asked to merge.
        var isMergeUnfinished = IsOther(theirs) && sync.Members.IsEmpty;
        if (Seeds.Contains(sync.ReplyTo) && !HasReachedSeed() && !isMergeUnfinished) ReachedSeed = HashOf(sync.ReplyTo);
        if (Cluster == 0) Cluster = theirs;
        return IsOther(theirs) ? SyncReason.Merged : SyncReason.Accepted;
    }

    /// <summary>The live member that is reached at a seed's address.</summary>
    public Member? LiveAtSeed(NodeAddress seed)
    {
        if (beliefs.Table.LiveAt(seed) is { } member) return member;
        foreach (var alias in aliases)
            if (alias.Address == seed) return beliefs.Table.Find(alias.Node) is { IsLive: true } holder ? holder : null;
        return null;
    }

    /// <inheritdoc cref="IMemberList.IsSeed"/>
    public bool IsSeed(NodeId node) => (node == config.Card.Id && Seeds.IsEmpty) || Seeds.Any(seed => LiveAtSeed(seed)?.Id == node);

    /// <summary>A member's datagram came from an address that is not its own.</summary>
    public void OnHeardAt(NodeId member, NodeAddress address)
    {
        if (!Seeds.Contains(address) || aliases.Contains(new RememberedAddress(member, address))) return;
        RemoveAliases(address);
        aliases.Add(new RememberedAddress(member, address));
        if (!HasReachedSeed()) ReachedSeed = HashOf(address);
    }

    public SyncReason ReasonFor(NodeAddress to) =>
        !Seeds.Contains(to) ? SyncReason.Repair
        : HasReachedSeed() || Seeds.Any(seed => seed != beliefs.Own.Address && KnownAt(seed).Any()) ? SyncReason.Seed
        : SyncReason.Join;

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        beliefs.Rejected.CheckHealth(problems, now);
        var seeds = foreignSeeds.Where(seed => now.Monotonic < seed.Value && Seeds.Contains(seed.Key)).Select(seed => seed.Key).ToArray();
        if (seeds.Length > 0)
            problems.Add(new HealthProblem("SeedInOtherCluster",
                $"another cluster with the same key runs at {string.Join(", ", seeds)}: remove that address from Seeds (--join). "
                + "To move a node from one cluster to the other, start it with an empty data directory and a seed of that cluster. "
                + "Keep the old directory: it has the only copy of the node's volumes"));
    }

    bool Accepts(in MemberSync sync, NodeId sender)
    {
        var origin = sync.Origin;
        if (origin.Reason == SyncReason.Rejected) return false;
        if (IsOpen || (Cluster != 0 && origin.Cluster == Cluster)) return true;
        var own = beliefs.Own;
        var records = sync.Members.ToArray();
        RememberedAddress[] listed =
            [.. records.Select(one => new RememberedAddress(one.Id, one.Card.Address)), .. sync.RememberedAddresses.Span];
        var isListed = listed.Any(one => one.Node == own.Id);
        var knowsSender = KnownAt(sync.ReplyTo).Contains(sender);
        var isSeed = Seeds.Contains(sync.ReplyTo);
        if (!IsOther(origin.Cluster)) return origin.Reason != SyncReason.Repair || knowsSender || isSeed || (isListed && Cluster == 0);
        // Nodes that know each other are one cluster, even if both sides of a partition were given voters.
        if (isListed && knowsSender) return true;
        if (origin.Reason == SyncReason.Invite) return IsUnused(knowsSender);
        // A seed that lost its data and founded again returns to the members that still look for it.
        var isLostSeed = isListed && records.Count(one => one.State <= MemberState.Suspect) >= beliefs.Table.Live.Length;
        return origin.Reason is SyncReason.Join or SyncReason.Merged || (origin.Reason == SyncReason.Seed && (isSeed || isLostSeed));
    }

    /// <summary>It knows the sender already if an earlier exchange was lost half way.</summary>
    bool IsUnused(bool knowsSender) => (beliefs.Table.All.Length == 1 || knowsSender) && !HasObjects();

    void RemoveAliases(NodeAddress address) => aliases.RemoveAll(alias => alias.Address == address || !Seeds.Contains(alias.Address));

    bool IsOther(ulong cluster) => cluster != 0 && Cluster != 0 && cluster != Cluster;

    bool HasReachedSeed() => Seeds.Any(seed => HashOf(seed) == ReachedSeed);

    IEnumerable<NodeId> KnownAt(NodeAddress address) =>
        beliefs.Table.All.ToArray().Where(member => member.Address == address).Select(member => member.Id)
            .Concat(beliefs.RememberedAddresses.ToArray().Where(one => one.Address == address).Select(one => one.Node));

    void Report(NodeAddress peer, ulong cluster, Turn turn)
    {
        if (Seeds.Contains(peer)) foreignSeeds[peer] = turn.Monotonic + ReportFor;
        if (turn.Monotonic < logAt) return;
        logAt = turn.Monotonic + (10 * ReportFor);
        turn.Note(new NodeNote(NoteLevel.Warning, "OtherCluster", peer.ToString(), FormattableString.Invariant(
            $"belongs to cluster {cluster:x16}, not to {Cluster:x16}, and is ignored: give each cluster its own key")));
    }

    static ulong HashOf(NodeAddress address) => StableHash.Mix(StableHash.Mix(address.High, address.Low), address.Port);
}
