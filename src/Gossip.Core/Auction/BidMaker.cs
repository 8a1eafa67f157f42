using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Preemption;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Responds to a request with a bid or a reason for each lot, from this node's exact accounting.</summary>
sealed class BidMaker(
    SchedulingRules rules, SlotTable slots, OwnRoom room, OwnNode node, OpenBids open, Objections objections, Precedence precedence,
    Preemptions preemptions, SleepingNeighbours sleeping, Ratings ratings, Reservations reservations, Outbox outbox)
{
    const string NobodyToEvict = "; evicting pods of lower priority would not help";
    const string KeepsCapacity = "; keeps what it frees for this pod";

    static readonly LotBid BeingRated = new(Rejection.Rating, "its host app's rules have not answered yet");

    /// <summary>Requests that overtook their workloads, each with the position of the first lot that is still unknown.</summary>
    readonly List<(OpenBid Bid, int Lot)> parked = [];

    /// <summary>Whether the response under way rests on a rating that the next placement here outdates.</summary>
    bool takesOnePod;

    public void OnRequest(in BidRequest request, BidCaller from, Turn turn)
    {
        if (open.Find(from, request.Round, turn.Monotonic) is not { } bid)
        {
            bid = open.Add(from, request, turn);

            // Without this wait, the nodes that hear gossip first would win every new pod. A resent request ends it.
            if (room.Capacity.Unready.Length == 0 && FirstUnknown(request, 0) is { } unknown) parked.Add((bid, unknown));
            else Respond(bid, turn);
            return;
        }
        if (bid.IsAwarded || AwaitsRatings(bid)) return;
        parked.RemoveAll(waiting => waiting.Bid == bid);
        Respond(bid, turn);
    }

    /// <summary>Responds to the requests whose pods have all arrived.</summary>
    public void RespondToParked(Turn turn)
    {
        for (var i = parked.Count - 1; i >= 0; i--)
        {
            var (bid, lot) = parked[i];
            var hasExpired = turn.Monotonic >= bid.Expires;
            if (!hasExpired && FirstUnknown(bid.Request, lot) is { } unknown)
            {
                parked[i] = (bid, unknown);
                continue;
            }
            parked.RemoveAt(i);
            if (!hasExpired) Respond(bid, turn);
        }
    }

    /// <summary>The host app's rules answered, or the edge did for those that failed.</summary>
    public void OnHostAnswer(HostAnswer answer, Turn turn)
    {
        room.Capacity.NoteHostFault(answer.Fault, turn);
        foreach (var bid in ratings.Take(answer, turn))
        {
            if (bid.Request.AsksAgain) outbox.Send(bid.Caller.Address, new RatingsDone(bid.Request.Round), turn);
            else if (!bid.IsAwarded && turn.Monotonic < bid.Expires) Respond(bid, turn);
        }
    }

    static bool AwaitsRatings(OpenBid bid) => bid.Questions > 0 && !bid.Request.AsksAgain;

    int? FirstUnknown(in BidRequest request, int from)
    {
        for (var i = from; i < request.Lots.Length; i++)
        {
            // A scale-up adds pods at the end.
            var lot = request.Lots[i];
            var last = lot.Ranges[^1].Keys;
            if (slots.Find(lot.First.Pod with { Key = last[last.Count - 1] }) is null) return i;
        }
        return null;
    }

    void Respond(OpenBid bid, Turn turn)
    {
        reservations.OnRequest(bid.Request, turn);
        bid.Served.Clear();
        takesOnePod = false;
        var lots = ImmutableArray.CreateBuilder<LotBid>(bid.Request.Lots.Length);
        for (var lot = 0; lot < bid.Request.Lots.Length; lot++) lots.Add(WithReservation(BidFor(bid, lot, turn), bid.Request.Lots[lot]));
        if (AwaitsRatings(bid)) return; // all lots are judged again with the host app's answers
        var response = new BidResponse(bid.Request.Round, FreeFor(bid.Request), lots.MoveToImmutable(), takesOnePod)
        {
            Load = room.Load.Now,
        };
        bid.Response = response;
        bid.Basis = (node.Fullness, room.Books.Admitted);
        outbox.Send(bid.Caller.Address, response, turn);
    }

    /// <summary>One figure serves all lots. If it is too high for some, the check of their award rejects them.</summary>
    Resources FreeFor(in BidRequest request) =>
        request.Lots.Any(lot => lot.MayEvict || (slots.Find(lot.First.Pod) is { } slot && JobLoad.GivesWayTo(slot)))
            ? room.Books.Announced
            : room.Books.Announced - room.Jobs.InUse;

    LotBid WithReservation(LotBid bid, RequestedLot lot)
    {
        if (lot.ReservedOn != node.Id || slots.Find(lot.First.Pod) is not { } slot || !reservations.IsKeptFor(slot)) return bid;
        var says = bid.Rejection == Rejection.DoesNotFit ? bid.Says + KeepsCapacity : bid.Says;
        return bid with { IsReserved = true, Says = says };
    }

    LotBid BidFor(OpenBid bid, int lot, Turn turn)
    {
        var requested = bid.Request.Lots[lot];
        if (slots.Find(requested.First.Pod) is { } sample && ratings.IsByKey(sample) && requested.Count > 1)
            return BidForEach(bid, lot, turn);
        if (objections.AcceptsWhole(requested, bid.Caller.Id, turn.Monotonic))
            return Judge(bid, lot, slots.Find(requested.First.Pod)!, turn);

        var except = ImmutableArray.CreateBuilder<PodRejection>(0);
        Func<PodRun, NodeId?>? rivalOf = null;
        Objection first = default;
        Slot? acceptable = null;
        foreach (var run in requested.Runs)
        {
            var slot = slots.Find(run.Pod);
            if (slot is not null) rivalOf ??= objections.RivalsOf(bid.Caller.Id, slot, turn.Monotonic);
            var objection = objections.To(run, slot, rivalOf?.Invoke(run), bid.IsMove ? bid.Caller.Id : null, turn.Monotonic);
            if (objection.IsNone)
            {
                acceptable ??= slot;
                continue;
            }
            if (first.IsNone) first = objection;
            except.Add(RejectionOf(run, slot, objection.Kind));
        }
        var result = acceptable is null ? new LotBid(first.Kind, first.Why) : Judge(bid, lot, acceptable, turn);
        return except.Count == 0 ? result : result with { Except = except.DrainToImmutable() };
    }

    /// <summary>Instances with rules share a lot only if their auctioneer does not know of the rules. Declines still count.</summary>
    LotBid BidForEach(OpenBid bid, int lot, Turn turn)
    {
        var except = ImmutableArray.CreateBuilder<PodRejection>(0);
        var rivalOf = objections.RivalsOf(bid.Caller.Id, slots.Find(bid.Request.Lots[lot].First.Pod)!, turn.Monotonic);
        LotBid? result = null;
        var isBeingRated = false;
        foreach (var run in bid.Request.Lots[lot].Runs)
        {
            var slot = slots.Find(run.Pod);
            var objection = objections.To(run, slot, rivalOf(run), mover: null, turn.Monotonic);
            var one = objection.IsNone ? Judge(bid, lot, slot!, turn) : new LotBid(objection.Kind, objection.Why);
            isBeingRated |= one.Rejection == Rejection.Rating;
            if (!one.IsOffer) except.Add(RejectionOf(run, slot, one.Rejection));
            if (result is not { IsOffer: true }) result = one;
        }
        return (isBeingRated ? BeingRated : result!) with { Except = except.DrainToImmutable() };
    }

    static PodRejection RejectionOf(PodRun run, Slot? slot, Rejection why) =>
        new(run.Pod.Key, why, why == Rejection.StaleEpoch ? slot!.NextEpoch : default);

    /// <summary>Filters and scores one pod, which stands for its lot.</summary>
    LotBid Judge(OpenBid bid, int lot, Slot slot, Turn turn)
    {
        var template = slot.Template;
        var mayEvict = bid.Request.Lots[lot].MayEvict;
        var facts = node.FactsForAuction(slot, mayEvict) with { Load = room.Load.Now, PodUse = bid.Request.Lots[lot].Use };
        if (sleeping.WhyExcluded(slot, facts) is { } excluded) return new LotBid(Rejection.DoesNotFit, excluded);
        if (!facts.IsWakingHere && node.LacksMemoryFor(template))
            return new LotBid(Rejection.DoesNotFit, "is low on memory, and the pod requests nothing");
        PreemptionPlan? plan = null;
        if (!Filtering.Passes(template, facts))
        {
            plan = mayEvict ? preemptions.Plan(slot.Id, facts) : null;
            if (plan is null && bid.Request.AsksAgain && reservations.WhyDeclined(slot) is { } declined)
                return new LotBid(Rejection.WouldDecline, declined);
            if (plan is null)
                return new LotBid(
                    Filtering.PassesAlone(template, facts) ? Rejection.Neighbours : Rejection.DoesNotFit,
                    Filtering.Check(template, facts).Reason + (mayEvict ? NobodyToEvict : ""));
            facts = plan.After;
        }
        if (precedence.MustWait(slot, turn.Monotonic))
            return new LotBid(Rejection.HeldBack, "keeps its free capacity for a pod of another namespace that comes first");

        if (!facts.IsWakingHere && precedence.MustWaitForMove(slot, turn.Monotonic))
            return new LotBid(Rejection.HeldBack, "keeps its free capacity until a pod that is moving away has been placed");
        if (plan is null && reservations.WhyKept(slot, facts.Free, bid, turn) is { } kept)
            return new LotBid(Rejection.Reserved, kept);

        HostAnswer? host = null;
        if (ratings.Apply(slot))
        {
            host = ratings.Find(slot, facts, bid, auctionBegan: bid.Received - bid.Request.Lots[lot].RatedFor, turn);
            takesOnePod |= host is { ReadsUsage: true, Refusal: null };
            if (host?.Refusal is { } refusal && !facts.IsWakingHere)
            {
                reservations.OnDeclined(slot, turn.Monotonic);
                return new LotBid(Rejection.DoesNotFit, refusal);
            }
            if (host is null)
            {
                reservations.OnServed(slot, bid, isRating: true);
                return BeingRated;
            }
        }
        reservations.OnServed(slot, bid, isRating: false);

        var score = rules.Score(template, facts, host?.Score ?? 0, out var parts);
        var drawback = node.WhyLastResort(slot, turn.Monotonic) ?? sleeping.WhyLastResort(slot, facts);
        return new LotBid(Rejection.None, drawback is null ? host?.Why ?? "" : LotBid.LastResortPrefix + drawback)
        {
            IsLastResort = drawback is not null,
            Spends = plan?.Spends ?? [],
            Score = score,
            Parts = parts,
            HostScore = host?.Score ?? 0,
            HostBid = host?.Bid,
            OfWorkload = facts.OfWorkload,
            Evicts = plan?.Cost,
        };
    }
}
