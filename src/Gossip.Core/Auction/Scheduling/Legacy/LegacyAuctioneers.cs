using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Lets auctioneers of release 0.3 and earlier use this node's bidder. Each of their requests is a lot of one pod.</summary>
sealed class LegacyAuctioneers(NodeTimings timings, IMemberList members, CapacityAnnouncer capacity, Outbox outbox)
{
    public BidRequest ToRequest(in Ask ask) =>
        new(ask.Auction, members.BidValidity(timings) * ask.TimeFactor, [RequestedLot.Of([ask.Run], ask.MayEvict)]);

    public static AwardRequest ToRequest(in Award award) => new(award.Auction, [new AwardedPod(award.Run, award.Won)]);

    public void Send(NodeAddress to, in BidRequest request, in BidResponse response, Turn turn)
    {
        var run = request.Lots[0].First;
        var bid = response.Lots[0];
        if (bid.IsOffer) outbox.Send(to, new Bid(request.Round, run, bid.Score, bid.Says, bid.Evicts, bid.Parts), turn);
        else if (bid.Rejection == Rejection.Behind) outbox.Send(to, new Unheard(request.Round, run), turn);
        else
        {
            var isLasting = bid.Rejection is Rejection.DoesNotFit or Rejection.NotWanted;
            var retryAfter = isLasting ? 0 : (int)Math.Ceiling(timings.GossipInterval.TotalMilliseconds);
            var next = bid.Except is [var pod] ? pod.Next : Epoch.None;
            var announced = capacity.Announced;
            outbox.Send(to, new Refusal(request.Round, run, announced.Boot, announced.Version, retryAfter, bid.Says, next), turn);
        }
    }

    public void Send(NodeAddress to, in AwardRequest award, in AwardResponse response, Turn turn) =>
        outbox.Send(to, new Verdict(award.Round, award.Pods[0].Run, response.Pods[0] == Rejection.None, response.Why), turn);
}
