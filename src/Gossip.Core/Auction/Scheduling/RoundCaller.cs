using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Opens rounds: takes what is due, finds alike pods that can share a round, and asks the nodes that look best.</summary>
sealed class RoundCaller(
    AuctionContext context, AuctionQueue queue, OpenRounds rounds, Candidates candidates, DefaultSpread spread,
    SpreadInvitations invitations, AuctionHandover handover)
{
    /// <summary>
    /// Pods of a round: a quarter of a chunk, so that its four rounds have all of it; in a small cluster a quarter of the nodes, or a
    /// round would take them all.
    /// </summary>
    const int BatchMost = 16, NodesPerPod = 4;

    /// <summary>Each pod of a batch beyond the first has so many more nodes asked.</summary>
    const int AskedPerPod = 2;

    /// <summary>With fewer pods due, or fewer than there are nodes, rounds are ordinary ones.</summary>
    const int MinBulkBacklog = 32;

    /// <summary>The head of the queue, while it waits for a sibling's round. Nothing overtakes it, so priorities hold.</summary>
    Auction? next;

    /// <summary>Calls what is due, as far as rounds are free.</summary>
    public void CallDue(Turn turn)
    {
        while (!rounds.AreFull && (TakeNext(turn) ?? queue.TakeDue(turn)) is (var auction, var slot))
        {
            if (rounds.IsSpreading(auction.Pod.Workload))
            {
                (next = auction).Queue();
                return;
            }
            if ((handover.WaitsUntil(auction, slot, turn.Monotonic) ?? AfterLowerOrdinal(auction, slot, turn.Monotonic)) is { } later)
            {
                auction.WaitUntil(later);
                queue.Consider(auction, slot, turn);
            }
            else Call(auction, slot, turn);
        }
    }

    /// <summary>
    /// A StatefulSet scales down from the top, so it stays even only if its pods are placed in order. Returns until when this pod waits for
    /// a postponed one below it; null if it does not. Pods that found no node are not waited for.
    /// </summary>
    Instant? AfterLowerOrdinal(Auction auction, Slot slot, Instant now)
    {
        if (auction.Gang is not null || slot.Id.Ordinal == 0 || spread.SiblingsOf(slot) is not { AreOrdered: true }) return null;
        var below = queue.Find(slot.Id with { Key = slot.Id.Ordinal - 1 });
        if (below is not { Stage: AuctionStage.Waiting, FruitlessRounds: 0, PassingRounds: 0, OpenSince: not null }) return null;
        if (below.Point != auction.Point || context.Slots.Find(below.Pod) is not { FailedEpochs.IsEmpty: true }) return null;
        return below.NextRound > now ? below.NextRound : below.IsQueued ? now + AuctionQueue.TickLeast : null;
    }

    (Auction Auction, Slot Slot)? TakeNext(Turn turn)
    {
        if (next is not { } auction) return null;
        next = null;
        auction.Unqueue();
        if (queue.Find(auction.Pod) != auction || auction.IsInRound || context.Slots.Find(auction.Pod) is not { } slot) return null;
        if (context.Slots.IsOpen(slot, turn.Monotonic) && AuctionQueue.MayBePlacedAlone(auction, turn.Now)) return (auction, slot);
        if (auction.Gang is null) queue.Consider(auction, slot, turn);
        return null;
    }

    public void Call(Auction auction, Slot slot, Turn turn)
    {
        var round = rounds.Open(auction);
        round.SpreadsFirst = slot.Template.SpreadsFirst;
        round.Siblings = spread.SiblingsOf(slot);
        var live = context.Members.Live.Length;
        var isExact = round.Siblings is not null && live <= DefaultSpread.MaxExactNodes;
        // Invitations follow a soft constraint, so a whole batch would go to its emptiest domain.
        var mayBatch = !isExact || SpreadCount.Constraints(slot.Rules) == 0;
        mayBatch &= auction.Gang is null && slot.Home is null && slot.Claims is null;
        var isBulk = mayBatch && isExact && HasBulkBacklog() && spread.PrefersNoNode(slot);
        if (mayBatch) AddAlike(round, auction, BatchSize(live, isBulk), turn.Now);
        foreach (var one in round.Auctions) context.ExpectNoMore(one.Pod);
        var width = Math.Min(Candidates.Width(live, auction.EmptyRounds) + AskedPerPod * (round.Auctions.Count - 1), live);
        width = Math.Max(width, Math.Min(handover.MinWidth(turn.Monotonic), live));
        var search = new Search(slot.Template, auction.Run, width)
        {
            Home = slot.Home,
            Around = context.Placed.Around(slot),
            IsRepeated = auction.IsTogether || auction.FruitlessRounds > 0,
            IsBatch = round.Auctions.Count > 1,
            SpreadsFirst = round.SpreadsFirst,
        };
        var whyNot = Both(context.Distrust.At(turn.Now), slot.Claims?.ObjectionsTo(slot));
        var someFit = candidates.Choose(search, round.Asked, round.PassedOver, whyNot);
        if (isExact && someFit) invitations.Improve(round, slot, round.Siblings!, whyNot);
        round.IsExact = isExact && someFit && !auction.IsTogether;
        var hasAskedAll = !someFit || width >= live;
        var mayEvict = MayEvict(auction, slot, someFit, hasAskedAll: width >= live);
        if (mayEvict && !someFit) someFit = candidates.ChooseToEvict(slot, auction.Run, width, round.Asked, round.PassedOver, whyNot);
        round.Begin(someFit, hasAskedAll, mayEvict);
        foreach (var one in round.Auctions) Enter(one, round, turn.Now);
        round.IsBulk = isBulk && someFit && !mayEvict;
        foreach (var candidate in round.Asked) context.Outbox.Send(candidate.Address, round.Request, turn);
        var window = round.Asked.Count > 0 ? context.AuctionWindow : TimeSpan.Zero;
        turn.Wake(new NodeTimer(NodeTimerKind.AuctionWindow, round.Number), window);
        context.Resend.OnRound();
        if (round.Asked.Count > 0) turn.Wake(new NodeTimer(NodeTimerKind.AuctionResend, round.Number), context.Resend.Current);
    }

    /// <summary>Repeats a round's request to the nodes that have not responded.</summary>
    public void Resend(ulong number, Turn turn)
    {
        if (rounds.Find(number) is not { IsAsking: true, Auctions: [var first, ..] } round) return;
        foreach (var candidate in round.Asked)
            if (candidate.State == AnswerState.Silent) context.Outbox.Send(candidate.Address, round.Request, turn);
        turn.Wake(new NodeTimer(NodeTimerKind.AuctionResend, number), context.Resend.After(turn.Monotonic - first.LastRound));
    }

    static Func<NodeId, string?>? Both(Func<NodeId, string?>? one, Func<NodeId, string?>? other) =>
        one is null ? other : other is null ? one : node => one(node) ?? other(node);

    bool HasBulkBacklog()
    {
        if (queue.Backlog + 1 < Math.Max(context.Members.Live.Length, MinBulkBacklog)) return false;
        foreach (var member in context.Members.Live)
            if (!member.Supports(Protocol.BulkRounds)) return false; // its bids would expire before the round ends
        return true;
    }

    /// <summary>
    /// A long backlog of pods that are spread evenly and prefer no node will give each node one anyway. So a bulk round does, and no bid
    /// is wasted.
    /// </summary>
    static int BatchSize(int live, bool isBulk) =>
        isBulk && live >= 2 * NodesPerPod ? Math.Min(live, Chunk.Size) : Math.Clamp(live / NodesPerPod, 1, BatchMost);

    /// <summary>Finds those that are due as well, alike, and as far in their back-off: they would be asked about next.</summary>
    void AddAlike(Round round, Auction lead, int most, Now now)
    {
        if (queue.IsNoneDue || !context.Hearsay.Placement.CallsBatches) return;
        for (var nth = 1; nth < Chunk.Size && round.Auctions.Count < most; nth++)
            if (queue.Find(Chunk.Neighbour(lead.Pod, nth)) is { IsQueued: true, Gang: null } one
                && one.EmptyRounds == lead.EmptyRounds && one.FruitlessRounds == lead.FruitlessRounds
                && context.Slots.Find(one.Pod) is { } slot && context.Slots.IsOpen(slot, now.Monotonic)) round.Auctions.Add(one);
    }

    void Enter(Auction auction, Round round, Now now)
    {
        if (auction.Stage == AuctionStage.Placed) context.Distrust.Failed(auction.LastAwarded, now); // it said that it was admitted
        auction.EnterRound(round, context.Slots.Find(auction.Pod)?.Rules?.Version ?? 0, now.Monotonic);
    }

    /// <summary>
    /// Others are evicted only where the pod fits nowhere: after a round that found nobody, when no node looks feasible; and when some
    /// do but refuse for what hearsay cannot see (host ports), after all of them were asked, or four widths. In a cluster
    /// without lower priorities it never comes to that, nor for a gang, whose bids must be held, which one that evicts cannot be.
    /// </summary>
    bool MayEvict(Auction auction, Slot slot, bool someFit, bool hasAskedAll) =>
        !auction.IsTogether && context.HasVictims(slot) && auction.FruitlessRounds > (!someFit ? 0 : hasAskedAll ? 1 : 3);
}
