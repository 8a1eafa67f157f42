using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Collects what the nodes answer that a round asked, until all have answered or its window is over. Then the bids are awarded.
/// </summary>
sealed class Answers(AuctionContext context, OpenRounds rounds, ITables tables, Awards awards, DefaultSpread spread)
{
    /// <summary>A workload that is longer waits for gossip: every round would tell it to a dozen nodes at once.</summary>
    const int ToldBytesMost = 64 * 1024;

    /// <summary>The timer AuctionWindow.</summary>
    public void OnWindow(ulong number, Turn turn)
    {
        if (rounds.Find(number) is not { IsAsking: true } round) return;
        if (round.TryExtendWindow(awards.AwaitsBetterNode(round, turn)))
            turn.Wake(new NodeTimer(NodeTimerKind.AuctionWindow, round.Number), context.AuctionWindow);
        else awards.AwardAll(round, turn);
    }

    public void OnBid(in Bid bid, NodeId sender, NodeAddress from, Turn turn)
    {
        var round = rounds.Find(bid.Auction);
        var candidate = round?.Find(sender);
        if (candidate is not { State: AnswerState.Silent }) context.Resend.OnLateBid();
        if (round is null || candidate is null || round.Lead != bid.Run || !round.IsAsking)
        {
            if (candidate?.State is AnswerState.Bid) return; // told twice, and still of use
            context.Outbox.Send(from, new Release(bid.Auction, bid.Run), turn);
            return;
        }
        if (candidate.State != AnswerState.Silent) return;
        if (bid.Score > context.Hearsay.Placement.GreatestScore)
        {
            var why = string.Create(CultureInfo.InvariantCulture, $"bid {bid.Score}, but the maximum is {Scoring.Greatest}");
            candidate.Refuse(why, context.Timings.GossipInterval); // or it has heard of pods with devices before this node
            context.Outbox.Send(from, new Release(bid.Auction, bid.Run), turn);
        }
        else
        {
            candidate.TakeBid(bid.Score, bid.HostSays, bid.Evicts, bid.Parts);
            round.CountBid(turn.Monotonic);
            spread.Forget(sender);
        }
        AwardIfAllAnswered(round, turn);
    }

    public void OnRefusal(in Refusal refusal, NodeId sender, Turn turn)
    {
        if (rounds.Find(refusal.Auction) is not { } round || round.Lead != refusal.Run) return;
        if (round.Auctions is [{ Stage: AuctionStage.Held, Gang: { } gang } held] && held.Awarded!.Node == sender)
            gang.LoseHold(held, refusal.Why, turn);
        if (round.Find(sender) is not { State: AnswerState.Silent } candidate) return;
        if (round.IsAsking && refusal is { AskAgainAfterMilliseconds: > 0, Next.Value: 0 } && TryTellEnds(round, candidate, turn)) return;
        // Rules between pods that this node knows to be in the way do not pass by news that the other has yet to hear.
        var isForbidden = context.WhyForbidden(round.Lead.Pod, sender) is not null;
        candidate.Refuse(refusal.Why, isForbidden ? TimeSpan.Zero : TimeSpan.FromMilliseconds(refusal.AskAgainAfterMilliseconds));
        if (!round.IsAsking) return;
        if (context.Slots.Find(round.Lead.Pod) is { } slot && EpochReport.IsNews(slot, refusal.Next))
        {
            context.Reports.Add(new EpochReport(slot.Id, refusal.Next));
            context.Distrust.Failed(sender, turn.Now); // it costs the round: who says so again and again is lying
            return; // the slot changed: it is called anew within this turn
        }
        AwardIfAllAnswered(round, turn);
    }

    /// <summary>
    /// The node is told the workload and asked again. Without this the pods of a new workload would all go to the nodes that heard of it
    /// first, the auctioneer before all others.
    /// </summary>
    public void OnUnheard(in Unheard unheard, NodeId sender, Turn turn)
    {
        if (rounds.Find(unheard.Auction) is not { } round || round.Lead != unheard.Run) return;
        if (round.Find(sender) is not { State: AnswerState.Silent } candidate) return;
        if (candidate.IsTold) return; // said twice on the way, or the news crossed: its bid may still come within the window
        if (tables.Find(round.Lead.Pod.Workload) is { } row && RowCodec.Measure(row) <= ToldBytesMost)
        {
            Tell(candidate, row, turn);
            AskAgain(round, candidate, turn);
            return;
        }
        candidate.Refuse(Objections.NotHeard, context.Timings.GossipInterval);
        AwardIfAllAnswered(round, turn);
    }

    /// <summary>
    /// The pod had a place before, and the node may refuse since it has not heard that this is over. It is told what this node knows of it,
    /// and asked once more. Without this a pod that was evicted to go to an empty node would often end on another.
    /// </summary>
    /// <returns>False when there is nothing to tell, or it was told before.</returns>
    bool TryTellEnds(Round round, Candidate candidate, Turn turn)
    {
        if (candidate.IsTold || context.Slots.Find(round.Lead.Pod) is not { } slot) return false;
        if (slot.FactsRow is { } facts && tables.Find(facts) is { } row) Tell(candidate, row, turn);
        foreach (var admission in slot.Admissions)
            if (tables.Find(admission.Uid) is { } ended) Tell(candidate, ended, turn);
        if (candidate.IsTold) AskAgain(round, candidate, turn);
        return candidate.IsTold;
    }

    void Tell(Candidate candidate, Row news, Turn turn)
    {
        candidate.Tell();
        context.Outbox.SendFrame(candidate.Address, new RowDelta(news), turn);
    }

    /// <summary>By the stream, as what it was told: that keeps them in order.</summary>
    void AskAgain(Round round, Candidate candidate, Turn turn) =>
        context.Outbox.SendFrame(candidate.Address, round.Request, turn);

    void AwardIfAllAnswered(Round round, Turn turn)
    {
        if (round.IsAsking && round.EverybodyAnswered) awards.AwardAll(round, turn);
    }
}
