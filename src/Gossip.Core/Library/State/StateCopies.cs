using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// An owner's second copy. A host counts for acknowledgements from before the record names it until after the record has dropped it. So
/// whichever record the next owner reads, each host in it has every acknowledged write.
/// </summary>
sealed class StateCopies(string group, GroupRules rules, StateClaim claim, StateHost host, Action<Turn> wake)
{
    /// <summary>A copy that is silent for this long is replaced, if another host can take it.</summary>
    static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(3), MaxPageTime = TimeSpan.FromSeconds(15);

    static readonly TimeSpan AvoidFor = TimeSpan.FromSeconds(30), FloorInterval = TimeSpan.FromSeconds(5);

    readonly List<StateLink> links = [];

    /// <summary>The links that a record names, or may name because its write had no clear outcome.</summary>
    readonly HashSet<StateLink> named = [];
    readonly Dictionary<NodeId, (ulong Boot, Instant Until)> avoided = [];
    StateLink? wanted, recorded;
    ulong? chosenAt;
    bool isRecordKnown, isWriting, isFloorAwaited;
    LogPoint floor;
    Instant floorAt;

    /// <summary>When to choose again, because a better host is only passed over for now.</summary>
    Instant? chooseAt;

    /// <summary>A record of this epoch names the copies.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>On the disks of all copies that count. It starts at the epoch's first entry, which each must get before it does.</summary>
    public LogPoint Acknowledged { get; set; }

    /// <summary>A copy was dropped. Only a change that it lacks shows it that it may be deleted.</summary>
    public bool HasDropped { get; set; }

    /// <summary>The first change that all dropped copies lack.</summary>
    public LogPoint AfterDrop { get; set; }

    /// <summary>A recovery would take a dropped copy for a current one, so it must miss no acknowledged write.</summary>
    public bool MustRaiseFloor => floor < AfterDrop;

    public bool IsSingle => IsOpen && recorded is null;

    public long SupersededBy => links.Select(link => link.SupersededBy).DefaultIfEmpty().Max();

    /// <summary>The copy will move to a host that is still starting, or was silent.</summary>
    public bool WaitsForHost => chooseAt is not null;

    public bool IsAtRest => IsSettled && !WaitsForHost && floor == Acknowledged && links.TrueForAll(link => link.WaitsSince is null);

    /// <summary>For people: what it waits for.</summary>
    public string Why => claim.Error ?? (Lagging, isWriting) switch
    {
        ({ } link, _) => $"{link.Peer.Name} has not stored its copy",
        (null, true) => "the voters have not stored its record yet",
        _ => $"{host.Self.Name} has not written it to its disk",
    };

    /// <summary>The copy that has been silent longest. That may be the one that is being replaced.</summary>
    StateLink? Lagging => links.Where(link => link.WaitsSince is not null).MinBy(link => link.WaitsSince!.Value.Ticks);

    public bool IsSettled => IsOpen && isRecordKnown && recorded == wanted;

    /// <summary>The latest call that every copy has confirmed. A single copy is enough only while no other host can keep one.</summary>
    public long Confirmed => !IsOpen || (recorded is null && wanted is not null) ? -1
        : links.Where(link => named.Contains(link) || link.Point is not null).Select(link => link.Confirmed)
            .DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Of a partition: the hosts for the copy, best first. Other groups go by their hosts' bids.</summary>
    public Member[]? Partners
    {
        get;
        set
        {
            field = value;
            chosenAt = null;
        }
    }

    /// <summary>The host whose copy is level, or is the recorded one.</summary>
    public NodeId Partner => (wanted is { Point: not null } ? wanted : recorded)?.Peer.Id ?? NodeId.None;

    /// <summary>A new copy is on its way.</summary>
    public bool IsSending => wanted is { Point: null };

    public Member? Wanted => wanted?.Peer;

    public void Avoid(NodeId node, Instant now)
    {
        if (host.Members.Find(node) is { } member) Avoid(member, now);
    }

    /// <summary>A call waits for it, so the next record is written at once.</summary>
    public void RaiseFloor(LogPoint stored)
    {
        if (stored > Acknowledged) Acknowledged = stored;
        isFloorAwaited = stored >= AfterDrop;
    }

    /// <summary>Before the first change, so that a peer with the same copy needs no snapshot.</summary>
    public void Choose(LogPoint from, Turn turn)
    {
        var maxSilence = host.Members.Timeout(wanted is { IsInstalling: true } ? MaxPageTime : MaxSilence);
        var isSilent = wanted?.WaitsSince is { } since && turn.Monotonic - since >= maxSilence + host.Members.LagWith(wanted.Peer.Id);
        if (isSilent) Avoid(wanted!.Peer, turn.Monotonic);
        var isDue = chosenAt != host.Auction.Version || turn.Monotonic >= chooseAt;
        if (!isDue && !isSilent && wanted?.IsBroken != true) return;
        chosenAt = host.Auction.Version;
        var best = Partners is null ? BestBidder(one => IsUnfit(one, turn.Monotonic)) : FirstPartner(turn.Monotonic);
        wanted = best is null ? null
            : links.Find(link => !link.IsBroken && link.Peer.Id == best.Id && link.Peer.Incarnation.Boot == best.Incarnation.Boot)
                ?? new StateLink(group, claim.Epoch, best, from, host, wake);
        if (wanted is not null && !links.Contains(wanted)) links.Add(wanted);
        CloseUnused();

        var isSecondChoice = Partners is null && BestBidder(_ => false)?.Id != best?.Id;
        chooseAt = isSecondChoice ? turn.Monotonic + MaxSilence : null;
    }

    public void Append(StateEntry[] changes, LogPoint to, long call)
    {
        foreach (var link in links) link.Append(changes, to, call);
    }

    /// <param name="durable">What the owner's own disk has.</param>
    public void Flush(long calls, LogPoint durable, Turn turn)
    {
        foreach (var link in links) link.Flush(calls, turn);
        if (isWriting || durable < Acknowledged || !claim.MayWrite(turn)) return;
        var isLevel = wanted is null || (!wanted.IsBroken && wanted.Point >= Acknowledged);
        if (isLevel && (!IsSettled || (floor < Acknowledged && turn.Monotonic >= floorAt))) Record(wanted, turn);
        else if (isFloorAwaited && MustRaiseFloor && isRecordKnown) Record(recorded, turn);
    }

    /// <summary>The record was deleted, and must be written again.</summary>
    public void OnRecordMissing() => isRecordKnown = false;

    public void Close(Turn turn)
    {
        if (IsSettled && !isWriting && floor < Acknowledged) Record(recorded, turn);
        foreach (var link in links) link.Close();
    }

    void Record(StateLink? partner, Turn turn)
    {
        Check.That(partner is null || partner.Point >= Acknowledged);
        var point = Acknowledged;
        isWriting = true;
        if (partner is not null) named.Add(partner);
        claim.Write(point, partner is null ? [host.Self] : [host.Self, partner.Holder], turn, (isStored, later) =>
        {
            (isWriting, isRecordKnown) = (false, isStored);
            if (isStored)
            {
                (IsOpen, recorded, floor, floorAt) = (true, partner, point, later.Monotonic + FloorInterval);
                named.RemoveWhere(link => link != partner);
                CloseUnused();
            }
            wake(later);
        });
    }

    void CloseUnused()
    {
        foreach (var link in links.FindAll(link => link != wanted && !named.Contains(link)))
        {
            HasDropped = true;
            isFloorAwaited = false;
            link.Close();
            links.Remove(link);
        }
    }

    /// <summary>A host is too busy to respond quickly until its first sync has ended.</summary>
    bool IsUnfit(Member one, Instant now) =>
        now < AvoidedUntil(one) || (!one.Capacity.HasStarted && !IsCurrent(one.Id));

    void Avoid(Member member, Instant now) => avoided[member.Id] = (member.Incarnation.Boot, now + AvoidFor);

    /// <summary>A restarted host is not blamed for its last process.</summary>
    Instant AvoidedUntil(Member member) =>
        avoided.TryGetValue(member.Id, out var last) && last.Boot == member.Incarnation.Boot ? last.Until : default;

    Member? BestBidder(Predicate<Member> isUnfit)
    {
        var bids = host.Auction.Candidates(group, rules).FindAll(one => !host.Auction.IsHung(one.Member));
        var candidates = HostAges.PreferOtherHalf(bids, host.Members.Self)
            .Select(one => isUnfit(one.Member) ? Avoided(one) : one with { Rank = IsCurrent(one.Member.Id) ? 0 : one.Rank | 1 });
        return CopyCandidate.InOrder(candidates, [host.Auction.ZoneOf(host.Members.Self)])
            .OrderBy(one => one.Bid.Tier).FirstOrDefault().Member;
    }

    Member? FirstPartner(Instant now) => Partners!
        .Select(one => host.Members.Find(one.Id)).OfType<Member>().Where(one => one.IsLive)
        .MinBy(one => now < AvoidedUntil(one) ? AvoidedUntil(one).Ticks : 0);

    /// <summary>A copy stays where it is among equal bids.</summary>
    bool IsCurrent(NodeId node) => wanted is null ? claim.Found.Lists(node) : wanted.Peer.Id == node;

    /// <summary>Last of all, and the one that failed longest ago first.</summary>
    CopyCandidate Avoided(CopyCandidate one) =>
        new(one.Member, new GroupBid(BidTier.Rejected, int.MaxValue, ""), one.Zone, (ulong)AvoidedUntil(one.Member).Ticks);
}
