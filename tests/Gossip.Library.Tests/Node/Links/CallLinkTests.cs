using System.Security.Cryptography;
using System.Threading.Channels;
using Gossip.Node.Links;

namespace Gossip.Node.Tests.Links;

public sealed class CallLinkTests : IDisposable
{
    const byte Kind = 7;

    readonly Channel<(LinkStream Stream, byte[] Request)> accepted = Channel.CreateUnbounded<(LinkStream, byte[])>();
    readonly CallLink client, server;

    public CallLinkTests()
    {
        var ends = MemoryLinkConnection.CreatePair();
        client = new CallLink(ends.Client, TimeProvider.System);
        server = new CallLink(ends.Server, TimeProvider.System, (stream, request) => accepted.Writer.TryWrite((stream, request.Body)));
        _ = server.RunAsync();
    }

    public void Dispose() => client.Close("the test has ended");

    [Fact]
    public void The_packet_format_stays_as_it_is()
    {
        var frame = new byte[LinkWire.HeaderLength + 2];
        LinkWire.Write(new PacketHeader(0x0102, PacketType.LastMessage, Kind), "hi"u8, frame);
        Assert.Equal("0201000000000000" + "04" + "07" + "0200" + "6869", Convert.ToHexString(frame));
    }

    [Theory, InlineData(0), InlineData(LinkWire.MaxBody), InlineData(LinkWire.MaxBody + 1), InlineData(2 * LinkWire.Window)]
    public async Task A_first_message_of_any_size_arrives_whole_and_leaves_room_for_data(int length)
    {
        _ = client.RunAsync();
        var request = RandomNumberGenerator.GetBytes(length);
        var call = client.TryOpen(LinkService.Http, request)!;
        var (served, received) = await AcceptAsync();
        Assert.Equal(request, received);
        await call.SendDataAsync(Kind, "more"u8.ToArray()).AsTask().WaitAsync(TestTimeout.Hang);
        Assert.Equal("more"u8.ToArray(), await ReceiveAsync(served));
    }

    [Fact]
    public async Task Buffered_messages_of_several_streams_wake_all_their_readers()
    {
        _ = client.RunAsync();
        var first = client.TryOpen(LinkService.Http, [])!;
        var (firstServed, _) = await AcceptAsync();
        var second = client.TryOpen(LinkService.Http, [])!;
        var (secondServed, _) = await AcceptAsync();
        var received = Task.WhenAll(ReceiveAsync(first), ReceiveAsync(second));
        firstServed.Buffer(Kind, [1]);
        secondServed.Buffer(Kind, [2]);
        secondServed.Flush();
        Assert.Equal([[1], [2]], await received);
    }

    [Fact]
    public async Task A_stream_that_nobody_reads_stops_its_sender_and_no_other()
    {
        _ = client.RunAsync();
        var data = RandomNumberGenerator.GetBytes(4 * LinkWire.Window);
        var sending = client.TryOpen(LinkService.Http, [])!.SendDataAsync(Kind, data).AsTask();
        var (slow, _) = await AcceptAsync();

        var other = client.TryOpen(LinkService.Http, [])!;
        (await AcceptAsync()).Stream.SendLast(Kind, "done"u8);
        Assert.Equal("done"u8.ToArray(), await ReceiveAsync(other));
        Assert.False(sending.IsCompleted);

        List<byte> received = [];
        while (received.Count < data.Length) received.AddRange(await ReceiveAsync(slow));
        Assert.True(data.SequenceEqual(received));
    }

    [Fact]
    public async Task A_stopping_server_finishes_the_calls_that_it_has_and_refuses_those_on_their_way()
    {
        var early = client.TryOpen(LinkService.Http, [])!;
        var (served, _) = await AcceptAsync();
        server.Drain();
        var late = client.TryOpen(LinkService.Http, [])!;
        _ = client.RunAsync();

        await late.WaitAsync().WaitAsync(TestTimeout.Hang);
        Assert.Equal(StreamState.Refused, late.State);
        Assert.Null(client.TryOpen(LinkService.Http, []));
        served.SendLast(Kind, "done"u8);
        await server.Closed.WaitAsync(TestTimeout.Hang);
        Assert.Equal("done"u8.ToArray(), await ReceiveAsync(early));
        Assert.Equal(0, accepted.Reader.Count);
    }

    [Fact]
    public async Task A_call_on_a_link_that_breaks_does_not_count_as_refused()
    {
        _ = client.RunAsync();
        var call = client.TryOpen(LinkService.Http, [])!;
        await AcceptAsync();
        server.Close("killed");
        await call.WaitAsync().WaitAsync(TestTimeout.Hang);
        Assert.Equal(StreamState.Reset, call.State);
    }

    Task<(LinkStream Stream, byte[] Request)> AcceptAsync() => accepted.Reader.ReadAsync().AsTask().WaitAsync(TestTimeout.Hang);

    static async Task<byte[]> ReceiveAsync(LinkStream stream)
    {
        await stream.WaitAsync().WaitAsync(TestTimeout.Hang);
        Assert.True(stream.TryReceive(out var message));
        return message.Body;
    }
}
