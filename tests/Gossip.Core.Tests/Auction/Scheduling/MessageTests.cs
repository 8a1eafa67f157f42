using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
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
    public void Every_message_comes_back_as_it_was_sent()
    {
        var run = Some.Run(5, 3);
        Assert.Equal(new Ask(9, run), Pass(new Ask(9, run)));
        var parts = ScorePartsTests.Of((0, 979), (63, -500));
        Assert.Equal(new Bid(9, run, 710, "warmth 500", null, parts), Pass(new Bid(9, run, 710, "warmth 500", null, parts)));
        Assert.Equal(new Refusal(9, run, 4, 5, 60, "full"), Pass(new Refusal(9, run, 4, 5, 60, "full")));
        Assert.Equal(new Refusal(9, run, 4, 5, 60, "stale", new Epoch(7)), Pass(new Refusal(9, run, 4, 5, 60, "stale", new Epoch(7))));
        Assert.Equal(new Award(9, run, new Victory(9, 2)), Pass(new Award(9, run, new Victory(9, 2))));
        Assert.Equal(new Award(9, run, new Victory(9, 2), Some.Run(8)), Pass(new Award(9, run, new Victory(9, 2), Some.Run(8))));
        Assert.Equal(new Verdict(9, run, true, ""), Pass(new Verdict(9, run, true, "")));
        Assert.Equal(new Release(9, run), Pass(new Release(9, run)));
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
        var refusal = Pass(new Refusal(1, Some.Run(0), 1, 1, 0, new string('x', 1000)));
        Assert.Equal(160, refusal.Why.Length);
    }

    [Fact]
    public void What_no_node_of_ours_says_is_malformed()
    {
        Assert.Throws<MessagePackSerializationException>(() => Pass(new Bid(1, Some.Run(0), Scoring.BidGreatest + 1, "")));
        Assert.Throws<MessagePackSerializationException>(() => Pass(new Refusal(1, Some.Run(0), 1, 1, -1, "")));
        Assert.Throws<MessagePackSerializationException>(
            () => Pass(new BidResponse(1, Resources.Zero, [LotBid.Of(Scoring.BidGreatest + 1)])));
        Assert.Throws<MessagePackSerializationException>(() => Pass(new BidRequest(1, default, [new RequestedLot(default, 1, [])])));
        Assert.ThrowsAny<Exception>(() => Codec.Read<Award>(Body(new Ask(1, Some.Run(0)))));
    }
}
