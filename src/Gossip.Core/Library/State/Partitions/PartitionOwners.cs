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

    /// <summary>While a stopping host waits for them.</summary>
    const int MaxUrgentMoves = 24;

    static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(1), ClaimInterval = TimeSpan.FromMilliseconds(500);

    readonly SortedDictionary<string, PartitionOwner> owners = new(StringComparer.Ordinal);
    readonly HashSet<PartitionOwner> dirty = [], restless = [];
    readonly List<PartitionOwner> moving = [];

    /// <summary>The partitions that exist, each with the last record that has arrived.</summary>
    readonly SortedDictionary<string, GroupRecord> known = new(StringComparer.Ordinal);
    readonly Dictionary<string, Instant> claimedAt = new(StringComparer.Ordinal);

    /// <summary>The partitions that the next plan looks at.</summary>
    readonly SortedSet<string> changed = new(StringComparer.Ordinal);

    /// <summary>Those that this host has yet to bring to their homes, and those that lack a copy. Their order never matters.</summary>
    readonly HashSet<string> unplaced = [], single = [];

    (ulong Auction, ulong Holders, ulong Placement) seenVersions;
    Instant readAt;
    bool isSynced;

    public bool IsIdle => restless.Count == 0 && unplaced.Count == 0;

    (ulong, ulong, ulong) Versions => (host.Auction.Version, host.Holders.Version, placement.Version);

    public IEnumerable<PartitionOwner> All => owners.Values;

    public PartitionOwner? Find(string partition) => owners.GetValueOrDefault(partition);

    /// <summary>This host owns it or is about to, and it is not missing.</summary>
    public bool MayServe(string partition) =>
        Find(partition) is { } owner ? !owner.Replica.IsMissing : placement.OwnerOf(partition) == host.Members.Self;

    /// <summary>
    /// The partitions that are still moving from this host or to it. Both ends count a move, so that it is not missed if they report at
    /// different times.
    /// </summary>
    public int CountUnplaced(Turn turn)
    {
        if (!host.Layout.IsPartitioned) return 0;
        placement.ReadDeclarations();
        Plan(turn);
        if (unplaced.Count > 0) return unplaced.Count;
        return known.Keys.Count(partition => Find(partition) is null && IsMovingHereOrAway(partition));
    }

    public void OnSynced()
    {
        isSynced = true;

        // These may have lost their records with the voters.
        foreach (var copy in host.Server.ByRegister.Values.SelectMany(copies => copies))
            if (copy.Point != default && Partitions.IsPartition(copy.Group)) known.TryAdd(copy.Group, GroupRecord.None);
        changed.UnionWith(known.Keys);
    }

    /// <returns>Whether it has another owner.</returns>
    public bool OnRecord(string partition, GroupRecord record, Turn turn)
    {
        // Most changes only raise the floor.
        var before = known.GetValueOrDefault(partition, GroupRecord.None);
        var hasSameEpochs = before.Epoch == record.Epoch && before.Floor.Epoch == record.Floor.Epoch;
        if (!hasSameEpochs || !before.InSync.SequenceEqual(record.InSync)) changed.Add(partition);
        known[partition] = record;
        Find(partition)?.Replica.OnRecord(record, turn);
        return before.OwnerId != record.OwnerId;
    }

    public void OnRecordsLost(Turn turn)
    {
        changed.UnionWith(known.Keys);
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
        if (turn.Monotonic >= readAt)
        {
            readAt = turn.Monotonic + ReadInterval;
            placement.ReadDeclarations();
        }

        if (changed.Count > 0 || seenVersions != Versions) host.FlushSoon(turn);
    }

    public void Flush(bool isTick, Turn turn)
    {
        // First, so that no owner makes do with one copy while a new host could take another.
        if (owners.Count > 0 && seenVersions.Auction != host.Auction.Version) Plan(turn);

        PartitionOwner[] due = [.. isTick ? dirty.Union(restless) : dirty];
        dirty.Clear();
        foreach (var owner in due)
        {
            owner.Flush(turn);
            var isNowIdle = unplaced.Contains(owner.Replica.Group) && !owner.Replica.IsCopying;
            if (owner.IsClosed || isNowIdle) changed.Add(owner.Replica.Group);
            _ = owner.IsAtRest ? restless.Remove(owner) : restless.Add(owner);
            if (owner.IsClosed) Remove(owner, turn);
        }

        var hasFreedSlot = moving.RemoveAll(owner => !owner.Replica.IsSending) > 0;
        if (isTick || hasFreedSlot) changed.UnionWith(unplaced);
        if (isSynced && known.Count > 0 && (changed.Count > 0 || seenVersions != Versions)) Plan(turn);
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        var fullest = owners.Values.Select(owner => owner.Replica.Copy).MaxBy(copy => copy.States);
        if (fullest is not null && StateLimits.IsNear(fullest.States, StateLimits.StatesInPartition))
            problems.Add(new HealthProblem(StateHealth.NearLimit, $"a partition has {fullest.States} states, and the limit is "
                + $"{StateLimits.StatesInPartition}. Call DeleteAsync for keys that are not needed"));

        if (single.Count == 0) return;
        var remedy = host.Holders.Needed > 1 ? "Stop no host until it is repaired" : "Start a second host";
        problems.Add(new HealthProblem(
            StateHealth.SingleCopy, $"{single.Count} partitions of state lack a confirmed second copy. {remedy}"));
    }

    /// <summary>The caller's view may be more recent than this host's.</summary>
    PartitionOwner? TakeOverFor(KeyRequest call, string partition, Turn turn)
    {
        if (!isSynced) return null;
        if (host.Records.Copy(partition)?.OwnerId is not { } current) return TryClaim(partition, NodeId.None, turn);

        // An owner that responds to this host is only busy, or the caller's own network is at fault.
        var isSilent = call.IsOwnerSilent && current != host.Members.Self && !host.HasRespondedLately(current, turn.Monotonic);
        var mayStandIn = placement.IsStaying(host.Members.Self) || placement.StandInFor(partition, current) == host.Members.Self;
        return isSilent && mayStandIn ? TryClaim(partition, current, turn) : Ensure(partition, turn);
    }

    /// <param name="silent">The former owner, if it is not to get the second copy for now.</param>
    PartitionOwner? TryClaim(string partition, NodeId silent, Turn turn)
    {
        var isHandedOver = host.Server.Find(partition) is { IsFrozen: true };
        var isTooSoon = claimedAt.TryGetValue(partition, out var last) && turn.Monotonic < last + ClaimInterval;
        if (isHandedOver || isTooSoon || host.IsHung || !host.Layout.IsPartitioned) return null;

        claimedAt[partition] = turn.Monotonic;
        known.TryAdd(partition, GroupRecord.None);
        var owner = owners[partition] = new PartitionOwner(partition, host.Records.Copy(partition) ?? GroupRecord.None, host, Wake);
        owner.Replica.Silent = silent;
        ChoosePartner(owner, mayMove: false, turn);
        owner.Replica.Open(turn);
        changed.Add(partition);
        return owner;
    }

    void Plan(Turn turn)
    {
        host.Holders.Refresh(turn.Monotonic);
        var isSamePlacement = seenVersions == Versions;
        if (!isSamePlacement)
        {
            placement.Refresh();
            seenVersions = Versions;
            changed.UnionWith(known.Keys);
        }

        string[] partitions = [.. changed];
        var waitsForVotes = placement.Votes.DelaysMoves(turn.Monotonic);
        TakeOver(partitions, waitsForVotes, turn);
        changed.Clear();

        // Time may run out, so every partition gets one staying copy before any gets a second.
        var maxMoves = placement.IsAnyStopping ? MaxUrgentMoves : MaxMoves;
        var isStaying = placement.IsStaying(host.Members.Self);
        foreach (var owner in partitions.Select(Find).OfType<PartitionOwner>().OrderBy(one => placement.IsStaying(one.Replica.Partner)))
        {
            var hasSlot = moving.Contains(owner);
            var mayWait = waitsForVotes && (isStaying || placement.IsStaying(owner.Replica.Partner));
            var mayMove = hasSlot || (moving.Count < maxMoves && !mayWait);
            if (isSamePlacement && !mayMove && owner.Replica.IsOpen && !owner.Replica.IsSending) continue;

            ChoosePartner(owner, mayMove, turn);
            if (!hasSlot && owner.Replica.IsSending) moving.Add(owner);
        }
    }

    /// <summary>Claims the partitions that this host should own, and notes those that are not yet as they should be.</summary>
    void TakeOver(string[] partitions, bool waitsForVotes, Turn turn)
    {
        var expected = host.Auction.MissesHosts ? 2 : host.Holders.Needed;
        int? opening = null;

        // When all hosts stop, the last ones would guess at the partitions of those that are gone.
        var isStaying = placement.IsStaying(host.Members.Self);
        foreach (var partition in partitions)
        {
            var record = host.Records.Copy(partition) ?? GroupRecord.None;
            var running = record.InSync.Length - host.Holders.Count(record, HolderStatus.Gone);
            _ = running > 0 && running < expected ? single.Add(partition) : single.Remove(partition);

            var owner = Find(partition);
            var isOwn = owner is not null || placement.OwnerOf(partition, record) == host.Members.Self;
            if (isOwn && owner is null && isStaying && MayTakeFrom(record.OwnerId)) owner = TryClaim(partition, NodeId.None, turn);

            var isPlaced = owner is { Replica.IsMissing: true } || (owner is { Replica.IsCopying: false } && IsAtHomes(partition, record));
            _ = isOwn && !isPlaced ? unplaced.Add(partition) : unplaced.Remove(partition);
        }

        // Calls wait during a takeover, so those from an owner that still serves are made a few at a time.
        bool MayTakeFrom(NodeId? owner)
        {
            if (owner is not { } current || current == host.Members.Self || !placement.IsLive(current)) return true;
            var isUrgent = !placement.IsStaying(current);
            if (waitsForVotes || (placement.DelaysBalancing(turn.Monotonic) && !isUrgent)) return false;

            opening ??= owners.Values.Count(one => !one.Replica.IsOpen && !one.Replica.IsMissing);
            return opening++ < (isUrgent ? MaxUrgentMoves : MaxMoves);
        }
    }

    bool IsAtHomes(string partition, GroupRecord record)
    {
        foreach (var home in placement.HomesOf(partition))
            if (!record.Lists(home.Id)) return false;
        return true;
    }

    bool IsMovingHereOrAway(string partition)
    {
        var record = host.Records.Copy(partition) ?? GroupRecord.None;

        // Without a running copy it may be lost for good, which only its owner knows.
        if (host.Holders.Count(record, HolderStatus.Gone) == record.InSync.Length) return false;
        var isHome = placement.RankingOf(partition).Take(2).Any(home => home.Id == host.Members.Self);
        return (isHome || record.Lists(host.Members.Self)) && !IsAtHomes(partition, record);
    }

    void ChoosePartner(PartitionOwner owner, bool mayMove, Turn turn)
    {
        var replica = owner.Replica;
        var formerHolders = owner.Seen.InSync.Select(holder => holder.Id).Where(node => node != host.Members.Self);
        var current = replica.IsOpen ? replica.Partner : formerHolders.FirstOrDefault(placement.IsLive);
        Member[] best = [.. placement.PartnersOf(replica.Group, current)];
        var waitsForHosts = placement.DelaysBalancing(turn.Monotonic) && placement.IsStaying(current) && !replica.IsSending;

        // A new epoch opens with the copy that exists, because calls would wait for a new one.
        var staysPut = !replica.IsOpen || !mayMove || waitsForHosts;
        Member[] staying =
            [.. best.Where(one => placement.IsStaying(one.Id)).OrderBy(one => one.Id != current && !placement.HasStarted(one.Id))];

        // Even if those are silent, the copy must not go to a stopping host, which may be killed at any moment.
        Member[] present = placement.IsLive(current) ? [host.Members.Find(current)!] : [];
        replica.SetPartners([.. staysPut ? present : [], .. staying, .. present, .. staying is [] ? best : []], turn);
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
