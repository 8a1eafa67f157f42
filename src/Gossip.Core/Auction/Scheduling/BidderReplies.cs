using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>An auctioneer as its bidders see it.</summary>
/// <param name="LegacyPod">Set if it uses the messages of release 0.3 and earlier, where a bid is known by its round and one pod.</param>
readonly record struct BidCaller(NodeId Id, NodeAddress Address, PodId? LegacyPod = null)
{
    public bool IsLegacy => LegacyPod is not null;
}

/// <summary>Sends a bidder's responses in the form that their auctioneer reads.</summary>
sealed class BidderReplies(Outbox outbox, LegacyAuctioneers legacy)
{
    public void Send(BidCaller to, in BidRequest request, in BidResponse response, Turn turn)
    {
        if (to.IsLegacy) legacy.Send(to.Address, request, response, turn);
        else outbox.Send(to.Address, response, turn);
    }

    public void Send(BidCaller to, in AwardRequest award, in AwardResponse response, Turn turn)
    {
        if (to.IsLegacy) legacy.Send(to.Address, award, response, turn);
        else outbox.Send(to.Address, response, turn);
    }
}
