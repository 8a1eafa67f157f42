using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

enum HolderStatus : byte
{
    /// <summary>The process has ended. A later one of that name may have another disk.</summary>
    Gone,

    /// <summary>A host of that name is live, and has not said yet which process it is.</summary>
    Unknown,

    Stopping,

    /// <summary>Cordoned, or with a bad disk.</summary>
    Unsuitable,

    Staying,
}

/// <summary>Knows which of the processes that records name still run, and which hosts should get their copies.</summary>
sealed class StateHolders(StateHost host)
{
    /// <summary>No state has this name. Any response tells the process.</summary>
    const string ProbeGroup = "singleton/";

    sealed record Peer(ulong Boot, HolderStatus Status, string Zone);

    readonly Dictionary<NodeId, (ulong Request, ulong? Start)> starts = [];
    readonly Dictionary<string, Member[]> homes = new(StringComparer.Ordinal);
    readonly SortedSet<NodeId> unasked = [];
    Dictionary<NodeId, Peer> peers = [];
    ulong? seenVersion;
    bool isStopping;

    /// <summary>Grows whenever a status or a home may have changed.</summary>
    public ulong Version { get; private set; }

    public Instant ChangedAt { get; private set; }

    /// <summary>How many staying hosts should have each state.</summary>
    public int Needed { get; private set; }

    /// <summary>
    /// Whether work may still be on its way to a new owner, who must outwait the last one's lock. Work that takes longer cannot start.
    /// </summary>
    public bool IsFailingOver(Instant now) => now < ChangedAt + (6 * host.Config.Timings.LeaseTerm);

    public HolderStatus StatusOf(CopyHolder holder)
    {
        if (!peers.TryGetValue(holder.Id, out var peer)) return HolderStatus.Gone;
        if (!starts.TryGetValue(holder.Id, out var known)) unasked.Add(holder.Id);
        return known.Start is null ? HolderStatus.Unknown : known.Start == holder.Start ? peer.Status : HolderStatus.Gone;
    }

    public int Count(GroupRecord record, HolderStatus status)
    {
        var count = 0;
        foreach (var holder in record.InSync)
            if (StatusOf(holder) == status) count++;
        return count;
    }

    /// <summary>The two hosts that get a stopping host's copy.</summary>
    /// <param name="key">See <see cref="GroupRecords.PlacementKey"/>.</param>
    public Member[] HomesOf(string key, GroupRules rules)
    {
        if (homes.TryGetValue(key, out var known)) return known;
        var staying = host.Auction.Candidates(key, rules)
            .FindAll(one => peers.GetValueOrDefault(one.Member.Id)?.Status == HolderStatus.Staying)
            // A disk is slow for moments, and hosts must agree on the homes.
            .ConvertAll(one => one.Bid.Tier == BidTier.Leaving ? one with { Bid = one.Bid with { Tier = BidTier.Ready } } : one);
        return homes[key] = [.. CopyCandidate.InOrder(staying, []).Take(2).Select(one => one.Member)];
    }

    public void OnStop()
    {
        isStopping = true;
        seenVersion = null;
    }

    /// <summary>Call it before reading the others.</summary>
    public void Refresh(Instant now)
    {
        if (seenVersion == host.Auction.Version) return;
        seenVersion = host.Auction.Version;
        var current = ReadPeers();
        if (current.Count == peers.Count && current.All(one => peers.GetValueOrDefault(one.Key) == one.Value)) return;

        foreach (var (node, peer) in peers)
            if (current.GetValueOrDefault(node)?.Boot != peer.Boot && starts.Remove(node, out var ended)) host.Cancel(ended.Request);
        starts[host.Members.Self] = (0, host.Self.Start);
        peers = current;
        homes.Clear();
        Needed = Math.Min(2, peers.Values.Count(peer => peer.Status == HolderStatus.Staying));
        ChangedAt = now;
        Version++;
    }

    /// <summary>Asks the hosts whose status was unknown.</summary>
    public void Flush(Turn turn)
    {
        if (seenVersion is not null) Refresh(turn.Monotonic);
        if (unasked.Count == 0) return;
        foreach (var node in unasked.Where(peers.ContainsKey))
        {
            var request = host.Request(node, new StateRequest(StateStep.Seal, ProbeGroup, Epoch: 0), turn, (response, _) =>
            {
                starts[node] = (0, response.Start);
                Version++;
            });
            starts[node] = (request, null);
        }
        unasked.Clear();
    }

    Dictionary<NodeId, Peer> ReadPeers()
    {
        var all = host.Auction.Candidates("", GroupRules.None).FindAll(one => !one.Member.IsWitness);
        var suitable = all.Count(one => !IsStopping(one.Member) && one.Bid.Tier == BidTier.Ready);
        return all.ToDictionary(one => one.Member.Id, one => new Peer(one.Member.Incarnation.Boot, Judge(one), one.Zone));

        HolderStatus Judge(CopyCandidate one) => IsStopping(one.Member) ? HolderStatus.Stopping : one.Bid.Tier switch
        {
            BidTier.BadDisk => HolderStatus.Unsuitable,
            BidTier.Reserved when suitable >= 2 => HolderStatus.Unsuitable,
            _ => HolderStatus.Staying,
        };
    }

    public bool IsStopping(Member member) => member.Capacity.IsStopping || (isStopping && member.Id == host.Members.Self);
}
