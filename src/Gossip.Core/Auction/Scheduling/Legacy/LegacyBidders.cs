using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Lets this node's rounds use bidders of release 0.3 and earlier, which bid for one pod at a time and reserve it. Such a node bids for
/// the first pod of each lot, and its gossiped capacity stands in for the quantity. An award repeats the exchange for each pod.
/// </summary>
sealed class LegacyBidders(IMemberList members, Hearsay hearsay, Outbox outbox)
{
    /// <summary>A round's awards use the number after its own, so that a late release cannot end their reservations.</summary>
    public const ulong NumbersPerRound = 2;

    sealed record Bidding(BidRequest Request, LotBid?[] Lots);

    /// <param name="Sent">The pods whose bid came, and whose award is out.</param>
    sealed record Awarding(AwardRequest Award, Rejection?[] Pods, HashSet<PodRun> Sent);

    readonly Dictionary<(ulong Round, NodeId Node), Bidding> bidding = [];
    readonly Dictionary<(ulong Round, NodeId Node), Awarding> awarding = [];

    public bool IsLegacy(NodeId node) => node != members.Self && members.Find(node)?.Supports(Protocol.Lots) == false;

    public void Send(NodeId node, in BidRequest request, Turn turn)
    {
        var key = (request.Round, node);
        if (!bidding.TryGetValue(key, out var state)) bidding[key] = state = new Bidding(request, new LotBid?[request.Lots.Length]);
        for (var i = 0; i < state.Lots.Length; i++)
            if (state.Lots[i] is not ({ IsOffer: true } or { Rejection: Rejection.DoesNotFit }))
                Ask(node, request.Round, request.Lots[i].First, request.Lots[i].MayEvict, turn);
    }

    public void Send(NodeId node, in AwardRequest award, Turn turn)
    {
        var key = (award.Round, node);
        if (!awarding.TryGetValue(key, out var state)) awarding[key] = state = new Awarding(award, new Rejection?[award.Pods.Length], []);
        for (var i = 0; i < state.Pods.Length; i++)
        {
            var (run, won) = award.Pods[i];
            if (state.Pods[i] is not null) continue;
            if (state.Sent.Contains(run)) Send(node, new Award(award.Round + 1, run, won), turn);
            else Ask(node, award.Round + 1, run, won.FitNowhere, turn);
        }
    }

    /// <summary>Takes one message of an older bidder. When that completes a response, it returns the response.</summary>
    public (BidResponse? Bid, AwardResponse? Award) OnMessage(in Message message, Turn turn)
    {
        var node = message.Sender;
        switch (message.Kind)
        {
            case MessageKind.Bid:
                var bid = Codec.Read<Bid>(message.Body);
                if (TryAward(node, bid, turn)) return default;
                Send(node, new Release(bid.Auction, bid.Run), turn);

                // Such a node does not send the sum of its host app's scores, so its whole score stands in.
                var hostScore = bid.HostSays.Length == 0 ? 0 : bid.Score;
                var offer = LotBid.Of(bid.Score) with { Says = bid.HostSays, Parts = bid.Parts, Evicts = bid.Evicts };
                return (Collect(node, bid.Auction, bid.Run, offer with { HostScore = hostScore }), null);
            case MessageKind.Refusal:
                var refusal = Codec.Read<Refusal>(message.Body);
                return Reject(node, refusal.Auction, refusal.Run, KindOf(node, refusal), refusal.Why, refusal.Next);
            case MessageKind.Unheard:
                var unheard = Codec.Read<Unheard>(message.Body);
                return Reject(node, unheard.Auction, unheard.Run, Rejection.Behind, "has not heard of it yet", Epoch.None);
            default:
                var verdict = Codec.Read<Verdict>(message.Body);
                var result = verdict.Admitted ? Rejection.None : Rejection.DoesNotFit;
                return (null, Collect(node, verdict.Auction, verdict.Run, result, isVerdict: true));
        }
    }

    public void Forget(ulong round)
    {
        foreach (var key in bidding.Keys)
            if (key.Round == round) bidding.Remove(key);
        foreach (var key in awarding.Keys)
            if (key.Round == round) awarding.Remove(key);
    }

    void Ask(NodeId node, ulong number, PodRun run, bool mayEvict, Turn turn)
    {
        // A node that holds a bid for a gang's pod does not repeat it, and the first one may be lost.
        Send(node, new Release(number, run), turn);

        // In a bulk round the node leaves hard spread to the auctioneer.
        var isBulk = !mayEvict && members.Find(node)?.Supports(Protocol.BulkRounds) == true;
        Send(node, new Ask(number, run, mayEvict, isBulk), turn);
    }

    bool TryAward(NodeId node, in Bid bid, Turn turn)
    {
        if (!awarding.TryGetValue((bid.Auction - 1, node), out var state) || IndexOf(state, bid.Run) is not (>= 0 and var at)) return false;
        if (state.Pods[at] is not null) return false;
        state.Sent.Add(bid.Run);
        Send(node, new Award(bid.Auction, bid.Run, state.Award.Pods[at].Won), turn);
        return true;
    }

    Rejection KindOf(NodeId node, in Refusal refusal) =>
        refusal.Next != Epoch.None ? Rejection.StaleEpoch
        : refusal.AskAgainAfterMilliseconds == 0 ? Rejection.DoesNotFit
        : members.Find(node) is { Capacity.Unready.Length: > 0 } ? Rejection.NotReady
        : Rejection.Behind;

    (BidResponse? Bid, AwardResponse? Award) Reject(NodeId node, ulong number, PodRun run, Rejection kind, string why, Epoch next)
    {
        var rejection = new LotBid(kind, why) { Except = kind == Rejection.DoesNotFit ? [] : [new PodRejection(run.Pod.Key, kind, next)] };
        return (Collect(node, number, run, rejection), Collect(node, number, run, kind, isVerdict: false));
    }

    BidResponse? Collect(NodeId node, ulong round, PodRun run, LotBid bid)
    {
        if (!bidding.TryGetValue((round, node), out var state) || members.Find(node) is not { } member) return null;
        for (var i = 0; i < state.Lots.Length; i++)
            if (state.Lots[i] is not { IsOffer: true } && state.Request.Lots[i].First == run) state.Lots[i] = bid;
        if (state.Lots.Contains(null)) return null;
        return new BidResponse(round, hearsay.Of(member, default).Free, [.. state.Lots.OfType<LotBid>()], state.Lots.Any(HasHostRules));
    }

    static bool HasHostRules(LotBid? bid) => bid is { IsOffer: true, Says.Length: > 0 };

    AwardResponse? Collect(NodeId node, ulong number, PodRun run, Rejection result, bool isVerdict)
    {
        if (!awarding.TryGetValue((number - 1, node), out var state) || IndexOf(state, run) is not (>= 0 and var at)) return null;

        // Once the award is out, a refusal only answers a copy of the request.
        if (isVerdict || !state.Sent.Contains(run)) state.Pods[at] ??= result;
        return state.Pods.Contains(null) ? null : new AwardResponse(state.Award.Round, [.. state.Pods.OfType<Rejection>()]);
    }

    static int IndexOf(Awarding state, PodRun run)
    {
        for (var i = 0; i < state.Pods.Length; i++)
            if (state.Award.Pods[i].Run == run) return i;
        return -1;
    }

    void Send<TMessage>(NodeId node, in TMessage message, Turn turn) where TMessage : IWireMessage<TMessage>
    {
        if (members.Find(node) is { } member) outbox.Send(member.Address, message, turn);
    }
}
