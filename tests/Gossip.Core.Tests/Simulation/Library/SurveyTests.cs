using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Survey;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class SurveyTests
{
    readonly World world =
        new(4, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", WorldFaults.None with { Seeds = 1, KeepsVoters = true });

    [Fact]
    public void A_survey_lists_what_other_hosts_hold_and_says_what_it_could_not_learn()
    {
        var traffic = new Traffic(world);
        var (asker, holder, waiter) = (world.Nodes[0], world.Nodes[1], world.Nodes[2]);
        world.Check([traffic]);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(30.Seconds());
        foreach (var node in (SimNode[])[holder, waiter])
        {
            node.Ask(new AcquireLock(1, "singleton/leader", Waits: true), _ => { });
            world.RunFor(5.Seconds());
        }
        holder.Ask(new CallQueue("mail", QueueCall.Of(QueueOperation.Enqueue, "a")), _ => { });
        world.RunFor(2.Seconds());
        Assert.Empty(traffic.Receivers);

        var whole = Survey(asker, within: TimeSpan.FromMilliseconds(200));
        Assert.Equal((0, null), (whole.Silent.Length, whole.WhyNoMajority));
        Assert.True(Assert.Single(whole.Reports[NameOf(holder)].Locks) is { Name: "singleton/leader", IsHeld: true, Token: > 0 });
        Assert.False(Assert.Single(whole.Reports[NameOf(waiter)].Locks).IsHeld);
        Assert.Equal(1, Assert.Single(whole.Reports.Values.SelectMany(report => report.Queues), queue => queue.IsOwner).Waiting);

        holder.LosePower();
        var partial = Survey(asker, within: 2.Seconds());
        Assert.Equal([NameOf(holder)], partial.Silent);
        Assert.Single(partial.Reports[NameOf(waiter)].Locks);

        asker.LosePower();
        world.RunFor(30.Seconds());
        Assert.NotNull(Survey(waiter, within: 2.Seconds()).WhyNoMajority);
    }

    [Fact]
    public void A_host_with_very_many_locks_reports_the_first_and_says_so()
    {
        var (asker, holder) = (world.Nodes[0], world.Nodes[1]);
        foreach (var node in world.Nodes[..2]) node.Start();
        world.RunFor(8.Seconds());
        for (var id = 0; id < HostReport.MaxEntries; id++)
            holder.Ask(new AcquireLock(id, $"lock/{id}{new string('é', 1020)}", Waits: true), _ => { });
        holder.Ask(new AcquireLock(-1, "singleton/leader", Waits: true), _ => { });

        var report = Survey(asker, within: 2.Seconds()).Reports[NameOf(holder)];

        Assert.Equal((true, HostReport.MaxEntries, "singleton/leader"), (report.IsCut, report.Locks.Length, report.Locks[0].Name));
    }

    static string NameOf(SimNode node) => node.Config.Card.Name;

    HostsSurveyed Survey(SimNode node, TimeSpan within)
    {
        Reply? reply = null;
        node.Ask(new SurveyHosts(), given => reply = given);
        Assert.True(world.RunUntil(() => reply is not null, within, TimeSpan.FromMilliseconds(10)));
        return Assert.IsType<HostsSurveyed>(reply);
    }

    sealed class Traffic(World world) : Checker(world, "survey")
    {
        public SortedSet<int> Receivers { get; } = [];

        public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
        {
            if (kind is MessageKind.HostQuery or MessageKind.HostReport) Receivers.Add(World.NodeAt(to)!.Index);
        }
    }
}
