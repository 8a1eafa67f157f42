using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Membership;

/// <summary>A node that is slow, paused or deaf accuses nobody, and real deaths are found as soon as before. Default timings.</summary>
public sealed class LocalHealthTests
{
    static TimeSpan Seconds(double count) => TimeSpan.FromSeconds(count);

    static SwimNet Settled(int nodes, ulong seed = 1, string? release = null)
    {
        var net = SwimNet.Joined(nodes, seed, NodeTimings.Lan, release);
        net.Run(Seconds(5));
        return net;
    }

    static void Isolate(SwimNet net, params SwimNode[] side) => net.Reaches = (from, to) => side.Contains(from) == side.Contains(to);

    static void NobodyElseWas(MemberState state, SwimNet net, SwimNode faulty) =>
        Assert.All(net.Nodes, node => Assert.DoesNotContain(node.Saw, saw => saw.State == state && saw.Node != faulty.Id));

    static TimeSpan UntilDead(SwimNet net, SwimNode gone) =>
        net.Run(Seconds(120), () => net.Nodes.TrueForAll(node => node == gone || node.View(gone)!.State == MemberState.Dead));

    static void Suspect(SwimNet net, SwimNode by, SwimNode suspect) =>
        by.Swim.OnMessage(Encoded(MemberRecord.Of(by.View(suspect)!, net.Clock) with { State = MemberState.Suspect }), new(net.Clock, by));

    static Turns.Message Encoded(MemberRecord record)
    {
        var buffer = new WireBuffer();
        Envelope.Append(buffer, record);
        return new(MessageKind.Member, buffer.WrittenMemory[Limits.MessageHeader..], NodeId.None, NodeAddress.None);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public void A_node_that_is_paused_between_its_ping_and_the_ack_accuses_nobody(int nodes)
    {
        var net = Settled(nodes);
        var paused = net.Nodes[1];
        var wakeUps = paused.WakeUps;
        net.Run(Seconds(2), () => paused.WakeUps > wakeUps + 1); // its period and its timeout
        paused.IsPaused = true;
        net.Run(Seconds(1.5));
        net.Resume(paused);
        net.Run(Seconds(0.001));
        Assert.True(paused.Swim.Health.Multiplier > 1);
        net.Run(Seconds(20));
        NobodyElseWas(MemberState.Suspect, net, paused);
        Assert.Equal(1, paused.Swim.Health.Multiplier);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_suspicion_that_expires_during_a_pause_kills_nobody(bool socketOverflows)
    {
        var net = Settled(2);
        var paused = net.Nodes[1];
        Suspect(net, paused, net.Nodes[0]);
        paused.IsPaused = true;
        net.Run(Seconds(30));
        net.Resume(paused, socketOverflows);
        net.Run(Seconds(20));
        NobodyElseWas(MemberState.Dead, net, paused);
        Assert.True(net.Agree(2));
    }

    [Fact]
    public void A_refusal_that_expires_during_a_pause_kills_nobody()
    {
        var net = Settled(3);
        var paused = net.Nodes[1];
        paused.Fail(net.Nodes[0].Address, StreamFailure.Refused);
        paused.Fail(net.Nodes[0].Address, StreamFailure.Refused);
        paused.IsPaused = true;
        net.Run(Seconds(1));
        net.Resume(paused);
        net.Run(Seconds(5));
        NobodyElseWas(MemberState.Dead, net, paused);
    }

    [Fact]
    public void A_node_with_a_backlog_of_input_accuses_nobody()
    {
        var net = Settled(2);
        net.Nodes[1].Unread = LocalHealth.Backlog;
        net.Run(Seconds(60));
        NobodyElseWas(MemberState.Suspect, net, net.Nodes[1]);
    }

    [Fact]
    public void A_node_that_hears_nothing_probes_slower_and_accuses_nobody()
    {
        var net = Settled(10);
        var deaf = net.Nodes[1];
        net.Reaches = (_, to) => to != deaf;
        net.Run(Seconds(17));
        Assert.Equal(LocalHealth.MaxMultiplier, deaf.Swim.Health.Multiplier);
        net.Reaches = (_, _) => true;
        net.Run(Seconds(60));
        NobodyElseWas(MemberState.Suspect, net, deaf);
        Assert.True(net.Agree(10));
        Assert.Equal(1, deaf.Swim.Health.Multiplier);
    }

    [Fact]
    public void A_node_that_hears_nothing_lets_no_suspicion_expire()
    {
        var net = Settled(10);
        var deaf = net.Nodes[1];
        net.Reaches = (_, to) => to != deaf;
        Suspect(net, deaf, net.Nodes[2]);
        net.Run(Seconds(17));
        NobodyElseWas(MemberState.Dead, net, deaf);
    }

    [Theory]
    [InlineData(3, 20)]
    [InlineData(10, 45)]
    public void A_node_that_stays_cut_off_gives_up_on_all_others_and_tells_nobody_when_it_is_back(int nodes, int maxSeconds)
    {
        var net = Settled(nodes);
        var alone = net.Nodes[1];
        Isolate(net, alone);
        Assert.InRange(net.Run(Seconds(120), () => alone.Swim.Live.Length == 1).TotalSeconds, 6, maxSeconds);
        alone.Saw.Clear();
        net.Reaches = (_, _) => true;
        net.Run(Seconds(60));
        Assert.True(net.Agree(nodes));
        NobodyElseWas(MemberState.Dead, net, alone);
    }

    [Fact]
    public void A_node_whose_network_returns_just_after_its_first_verdict_keeps_that_verdict_to_itself()
    {
        var net = Settled(10);
        var alone = net.Nodes[1];
        Isolate(net, alone);
        net.Run(Seconds(120), () => alone.Swim.Live.Length < 10);
        net.Reaches = (_, _) => true;
        net.Run(Seconds(60));
        Assert.True(net.Agree(10));
        Assert.All(net.Nodes.Where(node => node != alone),
            node => Assert.DoesNotContain(node.Saw, saw => saw.State == MemberState.Dead && saw.Node != alone.Id));
    }

    [Fact]
    public void Two_that_are_cut_off_from_many_are_each_other_s_witness()
    {
        var took = Enumerable.Range(1, 5).Select(seed =>
        {
            var net = Settled(30, (ulong)seed);
            Isolate(net, net.Nodes[1], net.Nodes[2]);
            return net.Run(Seconds(300), () => net.Nodes[1].Swim.Live.Length == 2).TotalSeconds;
        });
        Assert.InRange(took.Order().ElementAt(2), 0, 50); // a round of probes takes 29 s
    }

    [Theory]
    [InlineData(2, 5.1)]
    [InlineData(3, 7)]
    [InlineData(16, 6)]
    public void A_silent_machine_is_dead_promptly(int nodes, double maxMedianSeconds)
    {
        var took = Enumerable.Range(1, 5).Select(seed =>
        {
            var net = Settled(nodes, (ulong)seed);
            Isolate(net, net.Nodes[1]);
            return UntilDead(net, net.Nodes[1]).TotalSeconds;
        });
        Assert.InRange(took.Order().ElementAt(2), 4, maxMedianSeconds);
    }

    [Theory]
    [InlineData(1, 8)]
    [InlineData(8, 30)]
    public void A_suspect_that_has_announced_a_lag_gets_a_bounded_grace(int lag, int grace)
    {
        var net = Settled(5);
        var gone = net.Nodes[1];
        gone.Swim.Health.AnnouncedLag = Seconds(lag);
        gone.Announce(Resources.Zero);
        net.Run(Seconds(2));
        Isolate(net, gone);
        net.Run(Seconds(60), () => net.Nodes[0].View(gone)!.State == MemberState.Suspect);
        Assert.InRange(UntilDead(net, gone).TotalSeconds, grace + 2.5, grace + 3.5);
    }

    [Fact]
    public void A_node_that_missed_a_refutation_asks_the_suspect_before_it_declares_it_dead()
    {
        var net = Settled(30);
        var (observer, suspect) = (net.Nodes[1], net.Nodes[2]);
        Suspect(net, observer, suspect);
        // Its own probes work, but for longer than the timeout it gets no record of any member.
        observer.Ignores = kind => kind is MessageKind.Member or MessageKind.MemberSync;
        net.Run(Seconds(6));
        Assert.Equal(MemberState.Alive, net.Nodes[0].View(suspect)!.State);
        Assert.Equal(MemberState.Suspect, observer.View(suspect)!.State);
        observer.Ignores = kind => kind is MessageKind.MemberSync;
        net.Run(Seconds(0.25));
        Assert.Equal(MemberState.Alive, observer.View(suspect)!.State);
    }

    [Fact]
    public void A_node_that_must_refute_a_suspicion_doubts_its_own_health()
    {
        var net = Settled(3);
        Suspect(net, net.Nodes[1], net.Nodes[1]);
        Assert.Equal(2, net.Nodes[1].Swim.Health.Multiplier);
    }
}
