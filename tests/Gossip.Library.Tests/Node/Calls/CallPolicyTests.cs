using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;

namespace Gossip.Node.Tests.Calls;

public sealed class CallPolicyTests
{
    [Theory, InlineData(1, 2), InlineData(2, 2), InlineData(50, 3)]
    public void A_request_that_breaks_connections_reaches_few_servers(int servers, int sends) =>
        Assert.Equal(sends, FailAll(new CallPolicy(), servers, ServiceTarget.WakeLimits, wasSent: true).Attempts);

    [Fact]
    public void Without_a_wait_each_server_is_tried_once() => Assert.Equal((50, 0), FailAll(new CallPolicy(), 50, default));

    [Theory, InlineData(false, 15), InlineData(true, 120)]
    public void A_server_that_has_just_started_may_refuse_for_longer(bool sawStart, int seconds)
    {
        var policy = new CallPolicy();
        if (sawStart) Assert.Equal(TimeSpan.FromMinutes(2), policy.Next([], ServiceTarget.WakeLimits, default).Wait);
        Assert.Equal(seconds, FailAll(policy, 1, ServiceTarget.WakeLimits).Seconds);
    }

    [Fact]
    public void A_wait_that_is_too_short_for_a_timer_is_a_timeout()
    {
        var policy = new CallPolicy();
        var wait = policy.Next([], ServiceTarget.WakeLimits, default).Wait;

        Assert.NotNull(policy.Next([], ServiceTarget.WakeLimits, wait - TimeSpan.FromMicroseconds(300)).Failure);
    }

    [Fact]
    public void A_client_keeps_its_server_and_others_avoid_one_that_has_just_failed()
    {
        var pickers = new DestinationPickers();
        var client = new Affinity(IPAddress.Loopback, TimeSpan.FromHours(1));
        var kept = Assert.Single(Picks(client, 0));
        pickers.Of("web").Avoid(kept, default);
        Assert.Equal([kept], Picks(client, 1));
        Assert.DoesNotContain(kept, Picks(default, 9));
        Assert.Equal(3, Picks(default, 10).Count);

        HashSet<Destination> Picks(Affinity affinity, int second) =>
            [.. Enumerable.Range(0, 6).Select(_ => pickers.Of("web").Pick(Servers(3), affinity, TimeSpan.FromSeconds(second)))];
    }

    [Fact]
    public async Task Accepting_pauses_while_descriptors_have_run_out()
    {
        var attempts = 0;
        var isClosed = false;
        var accepting = Pump.AcceptAsync(
            () => throw (isClosed || ++attempts == 10_000
                ? new ObjectDisposedException("listener")
                : new SocketException((int)SocketError.TooManyOpenSockets)),
            _ => Task.CompletedTask, (_, _) => { });
        Assert.False(accepting.IsCompleted);
        isClosed = true;
        await accepting;
    }

    static ImmutableArray<Destination> Servers(int count) =>
        [.. Enumerable.Range(1, count).Select(port => new Destination(new IPEndPoint(IPAddress.Loopback, port)))];

    static (int Attempts, int Seconds) FailAll(CallPolicy policy, int servers, WaitLimits limits, bool wasSent = false)
    {
        var attempts = 0;
        var now = TimeSpan.Zero;
        while (policy.Next(Servers(servers), limits, now) is { Failure: null } step)
        {
            now += step.Wait;
            if (step.Candidates.IsEmpty) continue;
            attempts++;
            policy.OnFailed(step.Candidates[0], wasSent);
        }
        return (attempts, (int)now.TotalSeconds);
    }
}
