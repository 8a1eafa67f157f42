using Gossip.Core;
using Gossip.Core.Instances;
using Gossip.Core.Locks;
using Gossip.Core.Queues;
using Gossip.Core.Registers;
using Gossip.Core.Requests;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Queues;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>So much moves at once that it takes longer than the timeouts for a single lock, state or sync.</summary>
public sealed class BulkMoveTests
{
    const int Keys = 200;

    readonly HostCluster cluster = HostCluster.Start(3, hasVoters: true);

    SimNode Old => cluster.Nodes[0];

    SimNode New => cluster.Nodes[2];

    [Fact]
    public void The_retries_of_many_locks_share_datagrams()
    {
        const int Locks = 1000;
        var held = 0;
        Old.Signalled += (_, change) => held += change is LockChanged { Status: LockStatus.Held } ? 1 : 0;
        cluster.World.Cut(..1);
        for (var id = 0; id < Locks; id++)
        {
            Old.Ask(new AcquireLock(id, $"lock/{id}", Waits: true), _ => { });
            cluster.Run(0.001);
        }
        var before = cluster.World.Network.Sent[0].Datagrams;

        cluster.Run(2);

        Assert.InRange(cluster.World.Network.Sent[0].Datagrams - before, 1, Locks);
        cluster.World.Network.Heal();
        cluster.Run(10);
        Assert.Equal(Locks, held);
    }

    [Fact]
    [SystemTest]
    public void The_voters_change_within_seconds_while_thousands_of_locks_are_held()
    {
        const int Locks = 4100;
        var five = HostCluster.Start(5, hasVoters: true);
        List<LockStatus> changes = [];
        five.Nodes[0].Signalled += (_, change) => changes.Add(((LockChanged)change).Status);
        for (var id = 0; id < Locks; id++) five.Nodes[0].Ask(new AcquireLock(id, $"lock/{id}", Waits: true), _ => { });
        five.Run(10);

        foreach (var node in five.Nodes[2..]) SimShutdown.Begin(node, leaves: true);
        five.Run(6);

        Assert.DoesNotContain(five.Nodes[2..], node => node.IsUp);
        five.Run(15);
        Assert.Equal(Enumerable.Repeat(LockStatus.Held, Locks), changes);
    }

    [Fact]
    public void States_that_wait_in_line_are_sent_once()
    {
        const int States = 200, Bytes = 50_000;
        cluster.World.Network.StreamBytesPerSecond = 1_000_000;
        var stored = 0;
        for (var shard = 0; shard < States; shard++)
            Old.Ask(
                new ImportState($"singleton/number-{shard}", [new StateEntry("key", new byte[Bytes])]),
                reply => stored += reply is StateResult ? 1 : 0);

        cluster.Run(20);

        Assert.Equal(States, stored);
        Assert.InRange(cluster.Sent[(0, MessageKind.StateRequest)], States * Bytes, States * Bytes * 1.02);
    }

    [Fact]
    public void A_new_host_is_not_ready_before_it_has_the_keys_of_all_instances()
    {
        JoinSlowly(isSeedLate: true);

        var waits = Enumerable.Range(0, 600).Select(_ =>
        {
            cluster.Run(0.1);
            return Assert.IsType<Readiness>(cluster.Ask(New, new CheckReadiness())).WaitsFor;
        }).TakeWhile(reason => reason is not null).ToArray();

        Assert.Contains(waits, reason => reason!.Contains("instances that are not here yet"));
        Assert.InRange(waits.Length, 1, 599);
        Assert.Equal(Keys, New.Machine!.Slots.Instances.Count);
    }

    [Fact]
    public void The_old_hosts_stay_until_a_new_one_has_the_keys()
    {
        JoinSlowly(isSeedLate: true);
        foreach (var node in cluster.Nodes[..2]) cluster.World.Handle(node, NodeInput.StopRequested());
        cluster.Run(1);
        Assert.InRange(Assert.IsType<StateLeft>(cluster.Ask(Old, new CountStateLeft())).Instances, 1, Keys);

        Assert.NotNull(cluster.Ask(Old, new HandOverState()));

        Assert.Equal(Keys, New.Machine!.Slots.Instances.Count);
    }

    [Fact]
    public void Shards_stay_with_their_owners_until_a_new_host_has_synced()
    {
        var stopped = 0;
        Old.Signalled += (_, change) => stopped += change is StopShard ? 1 : 0;
        var shards = new DeclareShards([("set", new ShardLayout(8, IsExclusive: false))]);
        cluster.Ask(Old, shards);
        JoinSlowly(isSeedLate: false);

        cluster.Ask(New, shards);
        cluster.Run(1);
        Assert.Equal(0, stopped);

        cluster.Run(20);
        Assert.Equal(4, stopped);
    }

    public static TheoryData<int> Delays => [.. Enumerable.Range(0, 8)];

    [SystemTest]
    [Theory, MemberData(nameof(Delays))]
    public void New_hosts_do_not_take_each_other_for_up_to_date(int delay)
    {
        StoreKeys();
        cluster.Run(delay);
        foreach (var node in cluster.Nodes[1..])
        {
            node.LosePower();
            node.LoseDisk();
            node.Start();
        }

        Assert.True(cluster.World.RunUntil(() => cluster.Nodes[1..].Any(node => node.Machine!.HasSynced), 60.Seconds(), 1.Milliseconds()));

        Assert.Equal(Keys, cluster.Nodes[1..].First(node => node.Machine!.HasSynced).Machine!.Slots.Instances.Count);
    }

    [Fact]
    public void A_host_that_began_alone_starts_no_job_before_it_knows_which_queues_are_paused()
    {
        var queue = Enumerable.Range(0, 100).Select(number => $"q{number}").First(IsOwnedByNew);
        JoinSlowly(isSeedLate: true);
        List<bool> wasSynced = [];
        New.Signalled += (_, change) => wasSynced.AddRange(change is RunItem ? [New.Machine!.Tables.HasSynced] : []);

        cluster.Ask(New, new ServeQueue(queue, 1, QueuePolicy.Default));
        cluster.Ask(New, new CallQueue(queue, HostCluster.Item("job", delay: 0)));
        cluster.Run(20);

        Assert.Equal([true], wasSynced);
    }

    [SystemTest]
    [Fact]
    public void A_new_owner_accepts_items_during_a_slow_first_sync_with_all_their_copies()
    {
        var queue = Enumerable.Range(0, 100).Select(number => $"q{number}").First(IsOwnedByNew);
        QueueLayouts.Store(Old, queue, QueueSpec.Default with { Copies = 3 });
        New.LosePower();
        New.LoseDisk();
        StoreKeys(count: 4000);
        cluster.World.Network.StreamBytesPerSecond = 1_000_000;
        New.Start();
        cluster.Run(3);

        var reply = Assert.IsType<QueueReply>(cluster.Ask(Old, new CallQueue(queue, HostCluster.Item("job", delay: 0))));

        Assert.Equal(QueueStatus.Done, reply.Result.Status);
        Assert.False(New.Machine!.HasSynced);
        Assert.All(cluster.Nodes, node => Assert.Equal(1, node.Machine!.Library.Queues.StoreOf(queue)!.Backlog.Count));
    }

    [Fact]
    public void Jobs_start_during_the_slow_first_sync_of_their_queues_next_owner()
    {
        var queue = Enumerable.Range(0, 100).Select(number => $"q{number}").First(IsOwnedByNew);
        cluster.Ask(Old, new ServeQueue(queue, 1, QueuePolicy.Default));
        JoinSlowly(isSeedLate: false);
        var runs = 0;
        Old.Signalled += (_, change) => runs += change is RunItem ? 1 : 0;

        Old.Ask(new CallQueue(queue, HostCluster.Item("job", delay: 0)), _ => { });
        cluster.Run(2);

        Assert.False(New.Machine!.HasSynced);
        Assert.Equal(1, runs);
        cluster.Run(30);
        Assert.True(IsOwnedByNew(queue));
    }

    [Fact]
    public void A_host_that_began_alone_makes_no_decisions_during_its_first_sync()
    {
        JoinSlowly(isSeedLate: true);
        Assert.True(cluster.World.RunUntil(() => New.Machine!.Members.Authority.MayDecide, 60.Seconds(), 10.Milliseconds()));
        Assert.Equal(Keys, New.Machine!.Slots.Instances.Count);
    }

    [SystemTest]
    [Fact]
    public void A_backlog_is_handed_over_in_time_to_a_host_that_responds_late()
    {
        const int Items = 6000;
        cluster.EnqueueMany(Old, Items);
        var homes = cluster.Holders;
        var next = cluster.Nodes.Except(homes).Single();
        cluster.World.Network.Distance[next.Index] = 600.Milliseconds();

        foreach (var home in homes) cluster.World.Handle(home, NodeInput.StopRequested());
        cluster.Run(20);

        Assert.Equal(Items, HostCluster.StoreOf(next)!.Backlog.Count);
    }

    [Fact]
    public void A_host_with_a_slow_disk_takes_the_queues_of_stopping_hosts()
    {
        cluster.EnqueueMany(Old, 10);
        var homes = cluster.Holders;
        var next = cluster.Nodes.Except(homes).Single();
        next.SyncDelay = 3.Seconds();

        foreach (var home in homes) cluster.World.Handle(home, NodeInput.StopRequested());
        cluster.Run(25);

        Assert.Contains("DiskSlow", cluster.Problems(next));
        Assert.Equal(10, HostCluster.StoreOf(next)!.Backlog.Count);
    }

    [Fact]
    public void A_large_state_is_handed_over_in_time_to_a_host_that_responds_late()
    {
        StateEntry[] entries = [.. Enumerable.Range(0, 48).Select(key => new StateEntry($"{key}", new byte[250_000]))];
        Assert.IsType<StateResult>(cluster.Ask(Old, new ImportState("singleton/large", entries)));
        var next = cluster.Nodes.Single(node => node.Machine!.Library.State.Host.Server.Bytes == 0);
        cluster.World.Network.Distance[next.Index] = 600.Milliseconds();

        foreach (var holder in cluster.Nodes.Except([next])) cluster.World.Handle(holder, NodeInput.StopRequested());
        cluster.Run(8);

        Assert.Equal(entries.Sum(entry => entry.Size), next.Machine!.Library.State.Host.Server.Bytes);
    }

    [Fact]
    public void A_change_of_the_voters_takes_no_round_trip_for_each_page_of_registers()
    {
        const int Registers = 1000;
        var stored = 0;
        for (var number = 0; number < Registers; number++)
            Old.Ask(
                new CreateObject(TextRegisters.NameOf($"r{number}"), "coordination.k8s.io/v1", []),
                reply => stored += reply is ObjectStored ? 1 : 0);
        Array.Fill(cluster.World.Network.Distance, 100.Milliseconds());
        cluster.Run(10);
        Assert.Equal(Registers, stored);
        var isHeld = false;
        Old.Signalled += (_, change) => isHeld |= change is LockChanged { Status: LockStatus.Held };

        Assert.IsType<VotersAre>(cluster.Ask(Old, new ChangeVoters([], [New.Config.Card.Name])));
        cluster.Ask(Old, new AcquireLock(1, "lock/new", Waits: true));
        cluster.Run(10);

        Assert.True(isHeld);
        Assert.InRange(Old.Machine!.Registers.All.Count, Registers, Registers + 1);
    }

    bool IsOwnedByNew(string queue) => Old.Machine!.Library.Queues.PlacementOf(queue).OwnerOf(0).Id == New.Id;

    /// <summary>A first sync then takes about ten seconds.</summary>
    void StoreKeys(int count = Keys)
    {
        byte[] argument = [.. Enumerable.Repeat((byte)'1', 4000)];
        for (var key = 0; key < count; key++)
        {
            var start = new StartInstance(InstanceId.Of("room", $"{key}"), $"{key}", argument) { IsRestore = true };
            Assert.IsType<InstanceWritten>(cluster.Ask(Old, start));
        }
        cluster.Run(30);
        cluster.World.Network.StreamBytesPerSecond = 100_000;
    }

    void JoinSlowly(bool isSeedLate)
    {
        New.LosePower();
        New.LoseDisk();
        StoreKeys();
        New.Config = New.Config with { HasReadinessCheck = true };
        if (isSeedLate) cluster.World.Cut(..2);
        New.Start();
        cluster.Run(3);
        Assert.Equal(isSeedLate, New.Machine!.HasSynced);
        cluster.World.Network.Heal();
        Assert.True(cluster.World.RunUntil(() => New.Machine!.LiveMembers + Old.Machine!.LiveMembers == 6, 30.Seconds(), 1.Milliseconds()));
    }
}
