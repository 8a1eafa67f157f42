using Gossip.Core.Links;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Links;

public class TunnelTests
{
    static readonly TunnelId Id = new(ulong.MaxValue, new Instant(long.MaxValue));

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Frames_arrive_once_and_in_order_although_fragments_are_lost_doubled_and_overtaken(ulong seed)
    {
        var random = new RandomStream(seed);
        int[] sizes = [1, Fragment.MaxBytes, Fragment.MaxBytes + 1, 60_000, 20];
        var frames = Array.ConvertAll(sizes, size => Enumerable.Range(0, size).Select(_ => (byte)random.Next()).ToArray());
        var sender = new TunnelSender(Id);
        var receiver = new TunnelReceiver(Id);
        Array.ForEach(frames, sender.Add);
        List<Fragment> network = [];
        List<byte[]> delivered = [];
        for (var step = 0; step < 5000; step++)
        {
            while (sender.Next() is { } next) network.Add(next);
            if (network.Count < 3 && sender.TrySetTimer()) network.AddRange(sender.OnTimeout());
            if (network.Count == 0) break;
            var at = random.Below(network.Count);
            var fragment = network[at];
            if (random.Chance(0.8)) network.RemoveAt(at);
            if (random.Chance(0.3)) continue;
            var ack = receiver.Add(fragment, frame => delivered.Add(frame.ToArray()));
            if (random.Chance(0.7)) sender.OnAck(ack);
        }
        Assert.Equal(frames, delivered);
    }

    [Fact]
    public void A_restarted_receiver_skips_the_frame_that_it_has_only_the_end_of()
    {
        var receiver = new TunnelReceiver(Id);
        List<byte[]> delivered = [];
        receiver.Add(new Fragment(Id, 70, 70, IsFirst: false, IsLast: true, new byte[] { 1 }), frame => delivered.Add(frame.ToArray()));
        receiver.Add(new Fragment(Id, 71, 70, IsFirst: true, IsLast: true, new byte[] { 2 }), frame => delivered.Add(frame.ToArray()));
        Assert.Equal([2], Assert.Single(delivered));
    }

    [Fact]
    public void The_largest_messages_fit_their_packets()
    {
        var node = new NodeId(ulong.MaxValue);
        var outbox = new Outbox(node);
        var fragment = outbox.Encode(new Fragment(Id, ulong.MaxValue, ulong.MaxValue, true, true, new byte[Fragment.MaxBytes]));
        Assert.Equal(Relayed.MaxBytes, fragment.Length);
        Assert.Equal(576, 28 + Limits.SealOverhead + outbox.Encode(new Relayed(node, fragment)).Length);
        var probe = new LinkProbe(LinkPaths.LargeDatagrams, Id.OpenedAt, LinkProbe.DatagramPadding, node) { Down = (LinkPaths)255 };
        Assert.Equal(Limits.DatagramPayload, outbox.Encode(probe).Length);
    }
}
