using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Node.Tests.Hosting;

public sealed class PeerListCheckTests : ITransport, IArrivals
{
    static readonly NodeAddress First = NodeAddress.V4(0x7F000001, 1), Second = NodeAddress.V4(0x7F000001, 2);

    readonly Dictionary<NodeAddress, string[]> lists = [];
    readonly List<SyncOrigin> requests = [];
    readonly PeerListCheck check;

    public PeerListCheckTests() => check = new PeerListCheck(this, this, TimeProvider.System);

    NodeAddress ITransport.Address => NodeAddress.V4(0x7F000001, 3);

    [Theory]
    [InlineData("0.5.0", "0.5.0 0.4.0", "node n0 runs Gossip 0.5.0")]
    [InlineData("0.6.0 0.5.0", "0.6.0 0.5.0", "node n1 runs Gossip 0.5.0")]
    [InlineData("0.5.0", "", "node n0 runs Gossip 0.5.0")]
    [InlineData("0.5.0", "0.6.0", null)]
    [InlineData("0.6.0 0.6.0", "0.5.0", null)]
    [InlineData("", "", null)]
    public async Task The_start_fails_only_if_a_list_is_too_old_and_none_passes(string first, string second, string? expected)
    {
        lists[First] = first.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        lists[Second] = second.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        var reason = await check.WhyRejectedAsync(lists.Keys.ToDictionary(peer => peer, _ => Releases.Unreported), cluster: 7, default);

        Assert.Equal(expected, reason?.Split(',')[0]);
        Assert.Equal([new(7, SyncReason.Repair), new(7, SyncReason.Repair)], requests);
    }

    [Fact]
    public async Task No_list_is_requested_if_a_peer_runs_this_release()
    {
        var peers = new Dictionary<NodeAddress, string> { [First] = Releases.Unreported, [Second] = Releases.Current };

        Assert.Null(await check.WhyRejectedAsync(peers, cluster: 0, default));
        Assert.Empty(requests);
    }

    void ITransport.SendFrame(NodeAddress to, ReadOnlySpan<byte> frame)
    {
        requests.Add(Codec.Read<MemberSync>(frame[(Limits.EnvelopeHeader + Limits.MessageHeader)..].ToArray()).Origin);
        var records = lists[to].Select((release, index) => new MemberRecord(
            new NodeCard($"n{index}", to, Labels.Empty, [], Resources.Zero, [], ""), new Incarnation(1, 0), MemberState.Alive, default,
            Capacity.Unknown) with
        { Release = release });
        var response = new WireBuffer();
        Envelope.WriteHeader(response, NodeId.Of("n0"), boot: 1);
        Envelope.Append(response, new MemberSync(to, Asks: false, records.ToArray(), default));
        Assert.True(check.FrameArrivedAsync(to, response.WrittenMemory, default).AsTask().IsCompletedSuccessfully);
    }

    void ITransport.Start(IArrivals arrivals) => Assert.Fail("the node starts the transport");

    void ITransport.Send(NodeAddress to, ReadOnlySpan<byte> datagram) => Assert.Fail("a list needs a stream");

    ValueTask IAsyncDisposable.DisposeAsync() => default;

    void IArrivals.DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload) => Assert.Fail("the check is not over");

    void IArrivals.StreamFailed(NodeAddress to, StreamFailure why) => Assert.Fail("the check is not over");

    void IArrivals.Rejected(NodeAddress from, Reject why) => Assert.Fail($"{why}");

    ValueTask IArrivals.FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) =>
        throw new InvalidOperationException("the check is not over");
}
