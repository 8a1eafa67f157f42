using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// The capacity that this node keeps for waiting pods, so that smaller ones cannot starve them. Pods that come later in the queue get only
/// what is left over, as in backfilling (Lifka, 1995). An auctioneer names the node, and the node decides whether the wait can succeed.
/// </summary>
sealed class Reservations(SlotTable slots, OpenPods open, OwnRoom room, OwnNode node, Ratings ratings)
{
    const int MaxCount = 4;

    /// <summary>Each round renews a reservation, and the longest back-off is 75 s.</summary>
    static readonly TimeSpan Lease = TimeSpan.FromMinutes(3);

    /// <summary>If a pod fits for so long and is not awarded, something else keeps it away.</summary>
    static readonly TimeSpan MaxUnused = TimeSpan.FromSeconds(3);

    /// <summary>If the host app declines only once there is room, the node was drained in vain. The pause doubles.</summary>
    static readonly TimeSpan FirstPause = TimeSpan.FromMinutes(1);

    /// <summary>After this time, a renewal asks a host app again that would decline the pod.</summary>
    static readonly TimeSpan MaxAgeOfPreview = TimeSpan.FromSeconds(10);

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

    /// <summary>What the host app would say of a lot once there is room. It is asked when the lot first holds a pod back.</summary>
    readonly Dictionary<Lot, Rating> previews = [];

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
            if (isNamed) Renew(lot, pod, turn);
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

    public void OnHostAnswer(Turn turn)
    {
        if (all.Exists(one => one.IsActive && WhyDeclined(one.Lot) is not null)) Review(turn);
    }

    /// <summary>Why the host app would decline the pod once there is room; null if it would not, or has not said.</summary>
    public string? WhyDeclined(Slot slot) => previews.Count > 0 && open.Find(slot.Id) is { } pod ? WhyDeclined(pod.Lot) : null;

    public bool IsKeptFor(Slot slot) => Find(slot) is { IsActive: true };

    /// <summary>Why a pod that fits may not have the capacity; null if it may.</summary>
    public string? WhyKept(Slot slot, in Resources free, OpenBid bid, Turn turn)
    {
        if (all.Count == 0 || HasNoChoice(slot)) return null;
        var now = turn.Now.Wall;
        var lot = open.Find(slot.Id)?.Lot;
        var position = open.Find(slot.Id)?.Position ?? QueuePosition.Of(slot, slots, now) with { Since = Stamp.At(now) };
        var left = free;
        foreach (var ahead in all)
        {
            if (!ahead.IsActive || ahead.Lot == lot || !ahead.Position.IsAheadOf(position)) continue;

            // The auctioneer keeps the order within a round, and among pods of one size. It may have placed the pod a moment ago.
            if (bid.Served.Contains(ahead.Lot) || AreAlike(ahead.Pod, slot)) continue;
            var kept = ahead.Pod.Template;
            var rest = (left - kept.Requests) with { Devices = kept.Device is null ? left.Devices : Devices.None };
            if (ResourceFilter.Fits(slot.Template, rest))
            {
                left = rest;
                continue;
            }

            // The capacity is kept while the rules run, as it is for a pod that has room.
            foreach (var one in all.TakeWhile(one => one != ahead).Append(ahead))
                if (one.IsActive && previews.GetValueOrDefault(one.Lot)?.Answer is null) Preview(one.Lot, one.Pod, turn);
            if (WhyDeclined(ahead.Lot) is null)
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

    string? WhyDeclined(Lot lot) => previews.GetValueOrDefault(lot)?.Answer?.Refusal;

    /// <summary>Filters see the capacity that the wait would free. A pod that fits already is rated by its auction.</summary>
    void Preview(Lot lot, Slot pod, Turn turn)
    {
        if (!ratings.Apply(pod)) return;
        var facts = node.Facts(pod);
        if (facts.IsWakingHere || Filtering.Passes(pod.Template, facts)) return;
        previews[lot] = ratings.Preview(pod, facts with { Free = FreeOnceEnded(turn.Now.Wall) }, previews.GetValueOrDefault(lot), turn);
    }

    void Renew(Lot lot, Slot pod, Turn turn)
    {
        var now = turn.Monotonic;
        if (WhyDeclined(lot) is not null && now - previews[lot].AnsweredAt >= MaxAgeOfPreview) Preview(lot, pod, turn);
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
        foreach (var lot in previews.Keys)
            if (lot.Pods.Count == 0) previews.Remove(lot);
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
        SetActive(reservation, canSucceed && WhyDeclined(reservation.Lot) is null);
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
