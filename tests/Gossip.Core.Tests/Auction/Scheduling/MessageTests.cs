using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tests.Scheduling;

public class MessageTests
{
    static T Pass<T>(T message) where T : IWireMessage<T> => Codec.Read<T>(Body(message));

    static byte[] Body<T>(T message) where T : IWireMessage<T>
    {
        var buffer = new WireBuffer();
        Envelope.Append(buffer, message);
        return buffer.Written[Limits.MessageHeader..].ToArray();
    }

    [Fact]
    public void A_request_names_a_thousand_new_pods_in_a_few_bytes_and_keeps_gaps_and_epochs()
    {
        PodRun[] runs = [.. Enumerable.Range(0, 1000).Select(ordinal => Some.Run(ordinal)), Some.Run(1001), Some.Run(1002, 4)];
        var request = new BidRequest(9, TimeSpan.FromSeconds(3), [RequestedLot.Of(runs, mayEvict: true)]);
        Assert.InRange(Body(request).Length, 1, 50);
        Assert.Equal(runs, Pass(request).Lots[0].Runs);
        Assert.Equal(Body(request), Body(Pass(request)));
    }

    [Fact]
    public void The_largest_award_and_the_largest_response_of_a_round_fit_a_frame()
    {
        var most = 2 * RoundPlan.MaxPodsAmong(1) + Chunk.Size;
        var run = new PodRun(new PodId(new Uid(ulong.MaxValue, ulong.MaxValue), SlotKey.Whole, ulong.MaxValue), new Epoch(uint.MaxValue));
        var award = new AwardRequest(9, [.. Enumerable.Repeat(new AwardedPod(run, new Victory(Scoring.BidGreatest, 5000)), most)]);
        var rejection = TestRounds.Rejecting(run, Rejection.Behind) with { Says = new string('x', 1000) };
        var response = new BidResponse(9, Resources.Zero, [.. Enumerable.Repeat(rejection, most / RoundPlan.MinLotWeight)]);
        Assert.InRange(Body(Pass(award)).Length, 1, Limits.FramePayload - 100);
        Assert.InRange(Body(Pass(response)).Length, 1, Limits.FramePayload - 100);
    }

    [Fact]
    public void A_long_reason_is_cut_when_it_is_written()
    {
        var response = Pass(new AwardResponse(1, [Rejection.DoesNotFit], new string('x', 1000)));
        Assert.Equal(160, response.Why.Length);
    }

    [Fact]
    public void What_no_node_of_ours_says_is_malformed()
    {
        Assert.Throws<MessagePackSerializationException>(
            () => Pass(new BidResponse(1, Resources.Zero, [LotBid.Of(Scoring.BidGreatest + 1)])));
        Assert.Throws<MessagePackSerializationException>(() => Pass(new BidRequest(1, default, [new RequestedLot(default, 1, [])])));
        Assert.ThrowsAny<Exception>(() => Codec.Read<BidRequest>(Body(new AwardRequest(1, []))));
    }
}
