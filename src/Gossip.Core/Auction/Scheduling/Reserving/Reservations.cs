using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// The capacity that this node keeps for waiting pods, so that smaller ones cannot starve them. Pods that come later in the queue get only
/// what is left over, as in backfilling (Lifka, 1995). An auctioneer names the node, and the node decides whether the wait can succeed.
/// </summary>
sealed class Reservations(SlotTable slots, OpenPods open, OwnRoom room, OwnNode node)
{
    const int MaxCount = 4;

    /// <summary>Each round renews a reservation, and the longest back-off is 75 s.</summary>
    static readonly TimeSpan Lease = TimeSpan.FromMinutes(3);

    /// <summary>If a pod fits for so long and is not awarded, something else keeps it away.</summary>
    static readonly TimeSpan MaxUnused = TimeSpan.FromSeconds(3);

    /// <summary>The host app is asked only once there is room, so the node was drained in vain if it declines. The pause doubles.</summary>
    static readonly TimeSpan FirstPause = TimeSpan.FromMinutes(1);

    static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(1);

    sealed class Reservation(Lot lot, Slot pod)
    {
        public Lot Lot => lot;
        public Slot Pod { get; set; } = pod;
        public QueuePosition Position { get; set; }
        public Instant Expires { get; set; }
        public Instant? FitsSince { get; set; }
        public bool IsActive { get; set; }
    }

    readonly List<Reservation> all = [];
    readonly Dictionary<Lot, (int Count, Instant PauseEnds)> declines = [];
    (long Admitted, long Frees) reviewedUsage;
    bool isReviewDue;

    /// <summary>Counts the times that kept capacity became free for others.</summary>
    public long Releases { get; private set; }

    /// <summary>Follows what a request says of its lots.</summary>
    public void OnRequest(in BidRequest request, Turn turn)
    {
        var hasChanged = false;
        foreach (var requested in request.Lots)
        {
            var isNamed = requested.ReservedOn == node.Id;
            if (!isNamed && all.Count == 0 || requested.IsMove) continue;
            if (open.Find(requested.First.Pod)?.Lot is not { } lot || open.SampleOf(lot) is not { } pod) continue;
            if (isNamed) Renew(lot, pod, turn.Monotonic);
            else Remove(Find(lot));
            hasChanged |= isNamed;
        }
        if (hasChanged) Review(turn);
        else Refresh(turn);
    }

    /// <summary>Takes in the pods that came or went since the last review.</summary>
    public void Refresh(Turn turn)
    {
        if (all.Count == 0) return;
        if (reviewedUsage != (room.Books.Admitted, room.Frees) || all.Exists(one => one.Lot.Pods.Count == 0)) Review(turn);
    }

    public void OnTimer(Turn turn)
    {
        isReviewDue = false;
        Review(turn);
    }

    public bool IsKeptFor(Slot slot) => Find(slot) is { IsActive: true };

    /// <summary>Why a pod that fits may not have the capacity; null if it may.</summary>
    public string? WhyKept(Slot slot, in Resources free, OpenBid bid, WallTime now)
    {
        if (all.Count == 0 || HasNoChoice(slot)) return null;
        var lot = open.Find(slot.Id)?.Lot;
        var position = open.Find(slot.Id)?.Position ?? QueuePosition.Of(slot, slots, now) with { Since = Stamp.At(now) };
        var left = free;
        foreach (var ahead in all)
        {
            if (!ahead.IsActive || ahead.Lot == lot || !ahead.Position.IsAheadOf(position)) continue;

            // The auctioneer keeps the order within a round, and among pods of one size. It may have placed the pod a moment ago.
            if (bid.Served.Contains(ahead.Lot) || AreAlike(ahead.Pod, slot)) continue;
            var kept = ahead.Pod.Template;
            left = (left - kept.Requests) with { Devices = kept.Device is null ? left.Devices : Devices.None };
            if (!ResourceFilter.Fits(slot.Template, left))
                return $"keeps its free capacity for {ahead.Pod.Workload.Namespace}/{ahead.Pod.Name} which comes first";
        }
        return null;
    }

    /// <summary>The node has room for the pod, and bids for it or has it rated.</summary>
    public void OnServed(Slot slot, OpenBid bid, bool isRating)
    {
        if (Find(slot) is not { } reservation) return;
        bid.Served.Add(reservation.Lot);
        if (isRating) reservation.FitsSince = null;
    }

    public void OnDeclined(Slot slot, Instant now)
    {
        if (Find(slot) is not { } reservation) return;
        var count = declines.GetValueOrDefault(reservation.Lot).Count;
        declines[reservation.Lot] = (count + 1, now + FirstPause * (1 << Math.Min(count, 16)));
        Remove(reservation);
    }

    public void OnAdmitted(Slot slot) => Remove(Find(slot));

    /// <summary>A daemon, or a service that is tied to this node or wakes on it, must not wait for other pods' run times.</summary>
    static bool HasNoChoice(Slot slot) => !RunTimes.MayEnd(slot.Template) && (slot.Home is not null || slot.Wake is not null);

    static bool AreAlike(Slot one, Slot other) => one.Workload.Namespace == other.Workload.Namespace
        && one.Template.Requests == other.Template.Requests && one.Template.Device == other.Template.Device && one.Home == other.Home;

    Reservation? Find(Slot slot) => all.Count > 0 && open.Find(slot.Id) is { } pod ? Find(pod.Lot) : null;

    Reservation? Find(Lot lot) => all.Find(one => one.Lot == lot);

    void Renew(Lot lot, Slot pod, Instant now)
    {
        if (declines.TryGetValue(lot, out var declined) && now < declined.PauseEnds) return;
        var reservation = Find(lot);
        if (reservation is null) all.Add(reservation = new Reservation(lot, pod));
        reservation.Expires = now + Lease;
    }

    void Remove(Reservation? reservation)
    {
        if (reservation is null) return;
        all.Remove(reservation);
        SetActive(reservation, false);
    }

    void SetActive(Reservation reservation, bool isActive)
    {
        if (reservation.IsActive && !isActive) Releases++;
        reservation.IsActive = isActive;
    }

    void Review(Turn turn)
    {
        var now = turn.Monotonic;
        reviewedUsage = (room.Books.Admitted, room.Frees);
        foreach (var lot in declines.Keys)
            if (lot.Pods.Count == 0) declines.Remove(lot);
        foreach (var reservation in all.ToArray())
        {
            if (now < reservation.Expires && open.SampleOf(reservation.Lot) is { } pod) Update(reservation, pod, turn.Now);
            else Remove(reservation);
        }
        all.Sort((one, other) => one.Position.CompareTo(other.Position));
        while (all.Count > MaxCount) Remove(all.FindLast(one => !one.IsActive) ?? all[^1]);
        if (all.Count == 0 || isReviewDue) return;
        isReviewDue = true;
        turn.Wake(new NodeTimer(NodeTimerKind.ReservationsDue), ReviewInterval);
    }

    /// <summary>An inactive reservation stays, because the next pod that ends may show that the others will end too.</summary>
    void Update(Reservation reservation, Slot pod, Now now)
    {
        reservation.Pod = pod;
        reservation.Position = reservation.Lot.Position;
        var facts = node.Facts(pod);
        var fits = Filtering.Passes(pod.Template, facts);
        reservation.FitsSince = fits ? reservation.FitsSince ?? now.Monotonic : null;
        var canSucceed = fits
            ? now.Monotonic - reservation.FitsSince < MaxUnused
            : Filtering.Passes(pod.Template, facts with { Free = FreeOnceEnded(now.Wall) });
        SetActive(reservation, canSucceed);
    }

    Resources FreeOnceEnded(WallTime now)
    {
        var free = room.Books.Free;
        var devices = free.Devices;
        foreach (var claim in room.Books.Claims.Where(claim => room.RunTimes.WillEnd(claim, now)))
        {
            free = free.GivenBack(claim.Template.Requests);
            if (claim.Devices is { } grant) devices = devices.Give(grant, claim.Template.Device!.Milli);
        }
        return free with { Devices = devices };
    }
}
