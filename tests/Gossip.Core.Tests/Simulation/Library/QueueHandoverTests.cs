using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Backlogs that move over slow links, shutdowns that end too early, and what health says about them.</summary>
public sealed class QueueHandoverTests
{
    const string Queue = "mail";
    const int Items = 2000, ItemBytes = 1000, SlowLink = 20_000;

    World world = null!;

    [SystemTest]
    [Fact]
    public void Two_stopping_hosts_share_the_handover()
    {
        var old = StartWithBacklog(4);

        Stop(old);

        // One link alone needs over 100 s, and repeats of large pushes would make that far more.
        Assert.True(world.RunUntil(() => old.All(node => Left(node) == new ItemsLeft(0, 0)), 65.Seconds(), 1.Seconds()));
        Array.ForEach(old, node => node.LosePower());
        world.RunFor(120.Seconds());
        Assert.Equal([Items, Items], Holders().Select(Backlog));
        Assert.Empty(Problems());
    }

    [Fact]
    public void Survivors_count_what_was_not_handed_over_until_a_host_returns_with_it()
    {
        var old = StartWithBacklog(4);

        var unsent = CutShutdownShort(old);

        var lost = Items - Backlog(Holders()[0]);
        Assert.InRange(lost, Items / 2, unsent);
        Assert.Equal([QueueHealth.ItemsLost, QueueHealth.ItemsLost], Problems().Select(problem => problem.Type));
        Assert.All(Problems(), problem => Assert.StartsWith($"{lost} items of queue mail", problem.Message, StringComparison.Ordinal));

        world.Network.StreamBytesPerSecond = null;
        old[0].Start();
        world.RunFor(20.Seconds());
        Assert.Equal([Items, Items], Holders().Select(Backlog));
        Assert.Empty(Problems());
    }

    [SystemTest]
    [Fact]
    public void The_report_of_a_loss_ends()
    {
        CutShutdownShort(StartWithBacklog(4));

        world.RunFor(OfferedItems.ReportFor);

        Assert.Empty(Problems());
    }

    [SystemTest]
    [Fact]
    public void Nothing_counts_as_lost_while_the_other_home_stays()
    {
        var stopping = StartWithBacklog(3)[0];

        world.Handle(stopping, NodeInput.StopRequested());
        Assert.Equal(new ItemsLeft(0, 0), Left(stopping));
        CutShutdownShort([stopping]);

        Assert.Equal([QueueHealth.SingleCopy], Problems().Select(problem => problem.Type).Where(type => type != QueueHealth.Unavailable));
        world.RunFor(150.Seconds());
        Assert.Empty(Problems());
    }

    [Fact]
    public void A_copy_on_another_stopping_host_is_no_handover()
    {
        var all = StartWithBacklog(2);

        Stop(all);

        Assert.All(all, node => Assert.Equal(new ItemsLeft(0, Items), Left(node)));
    }

    [SystemTest]
    [Fact]
    public void The_survivor_of_two_hosts_reports_one_copy()
    {
        StartWithBacklog(2)[0].LosePower();

        world.RunFor(40.Seconds());

        Assert.Equal(QueueHealth.SingleCopy, Assert.Single(Problems()).Type);
    }

    [Fact]
    public void A_host_that_is_alone_by_design_is_healthy()
    {
        StartWithBacklog(1);

        world.RunFor(20.Seconds());

        Assert.Empty(Problems());
    }

    [Fact]
    public void A_caller_that_keeps_giving_up_reports_the_queue_as_unavailable()
    {
        var homes = StartWithBacklog(3);
        var caller = world.Nodes.Except(homes).Single();
        world.Network.StreamBytesPerSecond = 10;

        for (var attempt = 0; attempt < 4; attempt++)
        {
            var call = Enqueue("late");
            caller.Ask(call, _ => { });
            world.RunFor(2.Seconds());
            caller.Ask(new AbandonCall(call), _ => { });
            world.RunFor(1.Seconds());
        }

        Assert.Equal(QueueHealth.Unavailable, Assert.Single(ProblemsOf(caller)).Type);
        world.RunFor(10.Seconds());
        Assert.Empty(ProblemsOf(caller));
    }

    [Fact]
    public void A_stopping_host_runs_items_only_while_its_app_waits_for_one()
    {
        var node = StartWithBacklog(1)[0];
        var runs = 0;
        node.Signalled += (_, hostEvent) => runs += hostEvent is RunItem ? 1 : 0;
        Stop([node]);
        node.Ask(new ServeWaitingCallers(IsOn: true), _ => { });
        node.Ask(new ServeQueue(Queue, 1, QueuePolicy.Default), _ => { });
        world.RunFor(2.Seconds());
        Assert.Equal(0, runs);

        var item = node.Machine!.Library.Queues.StoreOf(Queue)!.Index.Unfinished.First().Item;
        node.Ask(new CallQueue(Queue, QueueCall.Of(QueueOperation.Watch, item.Id, item.Key)), _ => { });
        world.RunFor(2.Seconds());

        Assert.Equal(1, runs);
    }

    /// <returns>The homes of the queue. From now on the links are slow.</returns>
    SimNode[] StartWithBacklog(int hosts)
    {
        world = new World(hosts, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", WorldFaults.None);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(8.Seconds());
        for (var i = 0; i < Items; i++) world.Nodes[0].Ask(Enqueue($"id-{i}"), _ => { });
        world.RunFor(5.Seconds());
        world.Network.StreamBytesPerSecond = SlowLink;
        Assert.Equal(Items, Holders().Min(Backlog));
        return Holders();
    }

    void Stop(SimNode[] nodes)
    {
        foreach (var node in nodes) world.Handle(node, NodeInput.StopRequested());
        world.RunFor(1.Seconds());
    }

    /// <returns>The count that a stopping host would log.</returns>
    int CutShutdownShort(SimNode[] nodes)
    {
        Stop(nodes);
        world.RunFor(5.Seconds());
        var unsent = nodes.Min(node => Left(node).Unsent);
        foreach (var node in nodes) node.LosePower();
        world.RunFor(40.Seconds());
        return unsent;
    }

    static CallQueue Enqueue(string id) => new(Queue, QueueCall.Of(QueueOperation.Enqueue, id) with { Body = new byte[ItemBytes] });

    static ItemsLeft Left(SimNode node)
    {
        Reply? reply = null;
        node.Ask(new CountItemsLeft(), given => reply = given);
        return Assert.IsType<ItemsLeft>(reply);
    }

    static int Backlog(SimNode node) => node.Machine!.Library.Queues.StoreOf(Queue)?.Backlog.Count ?? 0;

    SimNode[] Holders() => Array.FindAll(world.Nodes, node => node.IsUp && Backlog(node) > 0);

    HealthProblem[] Problems() => [.. world.Nodes.Where(node => node.IsUp).SelectMany(ProblemsOf)];

    static List<HealthProblem> ProblemsOf(SimNode node) =>
        node.Machine!.CheckHealth(node.Now).FindAll(problem =>
            problem.Type.StartsWith("Queue", StringComparison.Ordinal) && problem.Type != DispatchHealth.NoHandler); // These have none.
}
