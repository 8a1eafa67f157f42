using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Takes over the partitions that this host should own, and moves their second copies. A join, a stop and a crash are all the same to it:
/// the owner copies the partition to a home while it goes on serving, and the better of the two then takes over.
/// </summary>
sealed class PartitionOwners(StateHost host, PartitionPlacement placement)
{
    /// <summary>Moves that nothing waits for. So many pages fill a stream's window, and more would only delay calls.</summary>
    const int MaxMoves = 8;

    static readonly TimeSpan PlanInterval = TimeSpan.FromSeconds(1), ClaimInterval = TimeSpan.FromMilliseconds(500);

    readonly SortedDictionary<string, PartitionOwner> owners = new(StringComparer.Ordinal);
    readonly HashSet<PartitionOwner> dirty = [], restless = [];
    readonly List<PartitionOwner> moving = [];

    /// <summary>The partitions that exist, each with the last record that has arrived.</summary>
    readonly SortedDictionary<string, GroupRecord> known = new(StringComparer.Ordinal);
    readonly Dictionary<string, Instant> claimedAt = new(StringComparer.Ordinal);
    (ulong Auction, ulong Holders) seenVersions;
    Instant planAt;
    int single, unplaced;
    bool isSynced, needsPlan;

    public bool IsIdle => restless.Count == 0 && unplaced == 0;

    public IEnumerable<PartitionOwner> All => owners.Values;

    public PartitionOwner? Find(string partition) => owners.GetValueOrDefault(partition);

    /// <summary>The partitions that this host is still bringing to their homes.</summary>
    public int CountUnplaced(Turn turn)
    {
        if (host.Layout.IsPartitioned) Plan(turn);
        return unplaced;
    }

    public void OnSynced()
    {
        isSynced = true;

        // These may have lost their records with the voters.
        foreach (var copy in host.Server.ByRegister.Values.SelectMany(copies => copies))
            if (copy.Point != default && Partitions.IsPartition(copy.Group)) known.TryAdd(copy.Group, GroupRecord.None);
    }

    public void OnRecord(string partition, GroupRecord record, Turn turn)
    {
        // Most changes only raise the floor.
        var before = known.GetValueOrDefault(partition, GroupRecord.None);
        var hasSameEpochs = before.Epoch == record.Epoch && before.Floor.Epoch == record.Floor.Epoch;
        needsPlan |= !hasSameEpochs || !before.InSync.SequenceEqual(record.InSync);
        known[partition] = record;
        Find(partition)?.Replica.OnRecord(record, turn);
    }

    public void OnRecordsLost(Turn turn)
    {
        needsPlan = true;
        foreach (var replica in owners.Values.Select(owner => owner.Replica).Where(replica => host.Records.Copy(replica.Group) is null))
        {
            known[replica.Group] = GroupRecord.None;
            replica.OnRecordMissing();
            replica.Open(turn);
        }
    }

    /// <summary>Another host has sealed or changed this host's copy.</summary>
    public void OnCopyChanged(string partition, Turn turn)
    {
        if (Find(partition) is { } owner) Wake(owner, turn);
    }

    public void OnCall(NodeId sender, in StateRequest request, Turn turn)
    {
        var partition = request.Group;
        var owner = Find(partition) ?? TakeOverFor(request.Call!, partition, turn);
        if (owner is not null)
        {
            owner.OnCall(sender, request, turn);
            return;
        }

        var next = placement.OwnerOf(partition);
        var referral = new KeyResponse([], $"{host.Members.NameOf(next)} has not taken over its partition", next);
        host.Server.Respond(sender, request.Number, StateVerdict.Finished, referral, turn);
    }

    /// <summary>Null unless this host owns the partition, or should and may claim it now.</summary>
    public PartitionOwner? Ensure(string partition, Turn turn) =>
        Find(partition) ?? (placement.OwnerOf(partition) == host.Members.Self ? TryClaim(partition, NodeId.None, turn) : null);

    public void OnSettled(Turn turn)
    {
        if (known.Count == 0 || !isSynced) return;
        needsPlan |= seenVersions != (host.Auction.Version, host.Holders.Version);
        if (needsPlan) host.FlushSoon(turn);
        if (turn.Monotonic < planAt) return;

        planAt = turn.Monotonic + PlanInterval;
        var before = placement.Version;
        placement.ReadShardBids();
        needsPlan |= placement.Version != before;
    }

    public void Flush(bool isTick, Turn turn)
    {
        // First, so that no owner makes do with one copy while a new host could take another.
        if (owners.Count > 0 && seenVersions.Auction != host.Auction.Version) Plan(turn);

        PartitionOwner[] due = [.. isTick ? dirty.Union(restless) : dirty];
        dirty.Clear();
        foreach (var owner in due)
        {
            var wasOpen = owner.Replica.IsOpen;
            owner.Flush(turn);
            needsPlan |= owner.IsClosed || owner.Replica.IsOpen != wasOpen;
            _ = owner.IsAtRest ? restless.Remove(owner) : restless.Add(owner);
            if (owner.IsClosed) Remove(owner, turn);
        }

        needsPlan |= moving.Exists(owner => !owner.Replica.IsSending) || (isTick && unplaced > 0);
        if (needsPlan && isSynced) Plan(turn);
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        if (single > 0) problems.Add(StateHealth.LacksCopy($"{single} partitions of state lack", host.Holders.Needed));
    }

    /// <summary>The caller's view may be more recent than this host's.</summary>
    PartitionOwner? TakeOverFor(KeyRequest call, string partition, Turn turn)
    {
        if (!isSynced) return null;
        if (host.Records.Copy(partition)?.OwnerId is not { } current) return TryClaim(partition, NodeId.None, turn);

        // An owner that responds to this host is only busy, or the caller's own network is at fault.
        var isSilent = call.IsOwnerSilent && current != host.Members.Self && !host.HasRespondedLately(current, turn.Monotonic);
        return isSilent ? TryClaim(partition, current, turn) : Ensure(partition, turn);
    }

    /// <param name="silent">The former owner, if it is not to get the second copy for now.</param>
    PartitionOwner? TryClaim(string partition, NodeId silent, Turn turn)
    {
        var isHandedOver = host.Server.Find(partition) is { IsFrozen: true };
        var isTooSoon = claimedAt.TryGetValue(partition, out var last) && turn.Monotonic < last + ClaimInterval;
        if (isHandedOver || isTooSoon || !host.Layout.IsPartitioned) return null;

        claimedAt[partition] = turn.Monotonic;
        known.TryAdd(partition, GroupRecord.None);
        var owner = owners[partition] = new PartitionOwner(partition, host.Records.Copy(partition) ?? GroupRecord.None, host, Wake);
        owner.Replica.Silent = silent;
        ChoosePartner(owner, mayMove: false, turn);
        owner.Replica.Open(turn);
        needsPlan = true;
        return owner;
    }

    void Plan(Turn turn)
    {
        host.Holders.Refresh(turn.Monotonic);
        if (seenVersions.Holders != host.Holders.Version) placement.Refresh();
        seenVersions = (host.Auction.Version, host.Holders.Version);

        single = unplaced = 0;
        var isStaying = placement.IsStaying(host.Members.Self);
        var expected = host.Auction.MissesHosts ? 2 : host.Holders.Needed;
        foreach (var partition in known.Keys.ToArray())
        {
            var record = host.Records.Copy(partition) ?? GroupRecord.None;
            var running = record.InSync.Length - host.Holders.Count(record, HolderStatus.Gone);
            if (record.InSync is not [] && running < expected) single++;

            // When all hosts stop, the last ones would guess at the partitions of those that are gone.
            var owner = isStaying ? Ensure(partition, turn) : Find(partition);
            var isOwn = owner is not null || placement.OwnerOf(partition) == host.Members.Self;
            if (isOwn && owner?.Replica.IsStuck != true && !IsPlaced(partition, record, owner)) unplaced++;
        }

        moving.RemoveAll(owner => !owner.Replica.IsSending);

        // Time may run out, so every partition gets one staying copy before any gets a second.
        foreach (var owner in owners.Values.OrderBy(owner => placement.IsStaying(owner.Replica.Partner)))
        {
            var hasSlot = moving.Contains(owner);
            ChoosePartner(owner, mayMove: hasSlot || moving.Count < MaxMoves, turn);
            if (!hasSlot && owner.Replica.IsSending) moving.Add(owner);
        }

        needsPlan = false;
    }

    bool IsPlaced(string partition, GroupRecord record, PartitionOwner? owner)
    {
        if (owner is not { Replica.IsCopying: false }) return false;
        return placement.RankingOf(partition).Take(2).All(home => record.Lists(home.Id));
    }

    void ChoosePartner(PartitionOwner owner, bool mayMove, Turn turn)
    {
        var replica = owner.Replica;
        var formerHolders = owner.Seen.InSync.Select(holder => holder.Id).Where(node => node != host.Members.Self);
        var current = replica.IsOpen ? replica.Partner : formerHolders.FirstOrDefault(placement.IsLive);
        Member[] best = [.. placement.PartnersOf(replica.Group, current)];

        // A new epoch opens with the copy that exists, because calls would wait for a new one.
        var staysPut = !replica.IsOpen || !mayMove;
        replica.SetPartners(staysPut && placement.IsLive(current) ? [host.Members.Find(current)!, .. best] : best, turn);
    }

    void Remove(PartitionOwner owner, Turn turn)
    {
        var partition = owner.Replica.Group;
        restless.Remove(owner);
        dirty.Remove(owner);
        if (Find(partition) != owner) return;

        owners.Remove(partition);
        if (host.Server.Find(partition) is { } copy && host.Records.Copy(partition) is { } record) host.Server.Collect(copy, record, turn);
    }

    void Wake(PartitionOwner owner, Turn turn)
    {
        dirty.Add(owner);
        host.FlushSoon(turn);
    }
}
