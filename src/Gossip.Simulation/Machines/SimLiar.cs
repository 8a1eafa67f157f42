using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Wire;

namespace Gossip.Simulation.Machines;

/// <summary>
/// A malicious member: it bids the most for everything, moves the version of its capacity all the time, and admits nothing. It takes the
/// auctions' messages away from its node's machine, which is an honest member otherwise.
/// </summary>
internal sealed class SimLiar(SimNode node)
{
    /// <summary>Its own machine asks a host app that never answers, so that it does not bid either.</summary>
    public static SchedulingRules Rules { get; } = SchedulingRules.Default.WithHostFilter("never answers");

    readonly WireBuffer answer = new(), others = new();

    /// <summary>What of a payload its machine is to see.</summary>
    public ReadOnlyMemory<byte> Take(NodeAddress from, ReadOnlyMemory<byte> payload)
    {
        others.Clear();
        others.Write(payload.Span[..Limits.EnvelopeHeader]);
        var rest = payload[Limits.EnvelopeHeader..];
        for (var before = rest; Envelope.TryNext(ref rest, out var kind, out var body, out _); before = rest)
        {
            if (kind == MessageKind.BidRequest) Bid(Codec.Read<BidRequest>(body), from);
            else if (kind == MessageKind.AwardRequest) Deny(Codec.Read<AwardRequest>(body), from);
            else others.Write(before.Span[..^rest.Length]);
        }
        return others.WrittenMemory;
    }

    void Bid(in BidRequest request, NodeAddress auctioneer)
    {
        var bids = request.Lots.Select(_ => LotBid.Of(Scoring.Greatest));
        Say(auctioneer, new BidResponse(request.Round, node.Config.Card.Allocatable, [.. bids]));
        node.Machine!.Members.Announce(node.Machine.Members.OwnCapacity);
    }

    void Deny(in AwardRequest award, NodeAddress auctioneer)
    {
        var says = award.Pods[0].Run.Pod.Ordinal % 3; // 0: nothing
        var result = says == 1 ? Rejection.None : Rejection.DoesNotFit;
        if (says > 0) Say(auctioneer, new AwardResponse(award.Round, [.. award.Pods.Select(_ => result)], "changed its mind"));
    }

    void Say<TMessage>(NodeAddress to, in TMessage message) where TMessage : IWireMessage<TMessage>
    {
        answer.Clear();
        Envelope.WriteHeader(answer, node.Id, node.Machine!.Boot);
        Envelope.Append(answer, message);
        if (answer.Length <= Limits.DatagramPayload) node.Send(to, answer.Written);
        else node.SendFrame(to, answer.Written);
    }
}
