using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Traffic;

namespace Gossip.Node.Tests.Traffic;

public sealed class HeldCallsTests
{
    readonly HeldCalls held;
    int wakes;

    public HeldCallsTests() => held = new(_ =>
    {
        wakes++;
        return new TaskCompletionSource<Reply>().Task;
    }, TimeProvider.System);

    [Fact]
    public void A_service_has_a_limit_and_its_calls_share_one_wake()
    {
        Assert.Equal(1024, CountHeld(Hold("shop", services: 1, each: 2000)));
        Assert.Equal(1, wakes);
    }

    [Fact]
    public void The_namespace_that_holds_most_gives_way()
    {
        var lab = Hold("lab", services: 50, each: 90);
        var shop = Hold("shop", services: 1, each: 500);
        var later = Hold("lab", services: 50, each: 10);
        Assert.Equal((500, 4096 - 500), (CountHeld(shop), CountHeld([.. lab, .. later])));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_caller_that_resets_is_dropped_and_one_that_closes_gives_way_first(bool resets)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux tells a connection's state");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using var accepted = await listener.AcceptSocketAsync();
        using var call = held.Add(new("Service", "shop", "web-0"), accepted);
        if (resets) client.Close(timeout: 0);
        else client.Shutdown(SocketShutdown.Send);
        accepted.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead);

        call.CheckCaller();
        Assert.Equal(resets, call.Failure.IsCompleted);
        Assert.Equal(1024, CountHeld(Hold("shop", services: 1, each: 1024)));
        Assert.True(call.Failure.IsCompleted);
    }

    [Fact]
    public void Held_calls_leave_one_by_one_and_the_first_at_once()
    {
        var calls = new HeldCalls(null!, new StoppedClock());
        var delays = ((string[])["web", "web", "web", "db"]).Select(name => calls.ReserveRelease(new("Service", "shop", name), pods: 1));
        Assert.Equal([0, 3, 6, 0], delays.Select(delay => delay.TotalMilliseconds).ToArray());
    }

    sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }

    static int CountHeld(HeldCall[] calls) => calls.Count(call => !call.Failure.IsCompleted);

    HeldCall[] Hold(string @namespace, int services, int each) =>
        [.. Enumerable.Range(0, services * each).Select(i => held.Add(new ObjectName("Service", @namespace, $"web-{i / each}")))];
}
