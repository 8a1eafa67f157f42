using Gossip.Core;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>The state of instances that do not run, while hosts come and go. Older hosts keep it in the per-key layout.</summary>
public sealed class StateHandoverTests
{
    readonly HostCluster cluster = HostCluster.Start(5, hasVoters: true, older: 3);
    readonly Dictionary<InstanceId, byte[]> stored = [];

    /// <summary>All in one register, as a hundred are in a full cluster.</summary>
    static readonly InstanceId[] Keys = [.. SameRegister.Take(20)];

    static IEnumerable<InstanceId> SameRegister =>
        Enumerable.Range(0, int.MaxValue).Select(key => InstanceId.Of("room", $"{key}")).Where(id => StableHash.Of(id.Hash) % 1024 == 0);

    SimNode[] Up => Array.FindAll(cluster.Nodes, node => node.IsUp);

    SimNode[] Holders => Array.FindAll(Up, node => node.Machine!.Library.State.Host.Server.Bytes > 0);

    [Fact]
    public void The_last_holder_hands_over_without_the_voters()
    {
        StoreAll(bytes: 200_000, entries: 3, count: 3);
        var holders = Holders;
        var absent = Up.Except(holders).Skip(1).ToArray();
        foreach (var node in absent) node.Kill();
        holders[0].Kill();
        cluster.Run(15);

        SimShutdown.Begin(holders[1], leaves: true);
        cluster.Run(10);

        Assert.InRange(Assert.Single(Holders).Machine!.Library.State.Host.Server.Bytes, 1_800_000, 1_900_000);
    }

    [Theory, InlineData(0), InlineData(1)]
    public void Holders_that_stop_a_moment_apart_leave_two_copies(int first)
    {
        StoreAll();
        var holders = Holders;
        Array.Fill(cluster.World.Network.Distance, 20.Milliseconds());

        cluster.World.Handle(holders[first], NodeInput.StopRequested());
        cluster.Run(0.5);
        cluster.World.Handle(holders[1 - first], NodeInput.StopRequested());
        cluster.Run(2);

        Assert.Equal(2, Holders.Except(holders).Count());
    }

    [Fact]
    public void An_older_release_gets_no_new_copy_that_it_could_not_store()
    {
        foreach (var node in cluster.Nodes[1..]) RestartAs(node, "0.4.0");
        Store(Up[0], Keys[0], new byte[250_000], entries: 17);
        Assert.Single(Holders);

        RestartAs(cluster.Nodes[1], "0.5.0");
        Assert.Equal(cluster.Nodes[..2], Holders);

        void RestartAs(SimNode node, string release)
        {
            node.Kill();
            node.Config = node.Config with { Release = release };
            node.Start();
            cluster.Run(10);
        }
    }

    [Fact]
    public void The_states_of_one_register_are_repaired_with_two_writes()
    {
        StoreAll();
        var register = GroupRecords.RegisterOf(GroupOf(Keys[0]));
        var before = Up[0].Machine!.Slots.Objects.Find(register)!.Count;

        Holders[0].Kill();
        cluster.Run(20);

        Assert.Equal(before + 2, Up[0].Machine!.Slots.Objects.Find(register)!.Count);
        AssertWhole();
    }

    [Fact]
    public void A_restarted_host_is_ready_only_when_every_state_has_two_copies()
    {
        StoreAll();
        var (restarted, other) = (Holders[0], Holders[1]);
        restarted.LosePower();
        restarted.Config = restarted.Config with { HasReadinessCheck = true };
        Restart(restarted, losesDisk: true);
        Assert.True(cluster.World.RunUntil(() => restarted.Machine!.LiveMembers > 1, 5.Seconds(), 1.Milliseconds()));
        while (cluster.Ask(restarted, new CheckReadiness()) is Readiness { WaitsFor: not null }) cluster.Run(0.01);

        other.Kill();
        cluster.Run(40);

        AssertWhole();
    }

    [Fact]
    public void A_deletion_spares_the_states_whose_records_were_lost()
    {
        StoreAll();
        Assert.IsType<Deleted>(cluster.Ask(Up[0], new DeleteObject(GroupRecords.RegisterOf(GroupOf(Keys[0])), null)));
        Store(Up[0], Keys[0], [1]);
        Delete(Up[0], Keys[0]);
        cluster.Run(2);

        AssertWhole();
    }

    [Fact]
    public void A_deletion_spares_a_neighbour_that_is_being_opened()
    {
        var table = RecordTable.Parse("deleted 5 0\ninstance/a 1 10 1 0 0 owned\ninstance/b 1 20 2 20 1 owned n@1");
        table.Set("instance/b", GroupRecord.None, default);

        Assert.True(table["instance/b"].Deleted.Contains(20));
        Assert.True(table["instance/b"].Deleted.Contains(LogPoint.Unknown));
        Assert.False(table["instance/a"].Deleted.Contains(10));
    }

    [Fact]
    [SystemTest]
    public void A_full_register_says_so_and_a_deletion_makes_room()
    {
        var (extra, failed) = SameRegister.Select(key => (key, Reply: cluster.Ask(Up[0], new ImportState(GroupOf(key), []), seconds: 100)))
            .First(one => one.Reply is not StateResult);
        Assert.Equal(GroupRecords.Full, Assert.IsType<StateFailed>(failed).Message);

        foreach (var key in Keys[..2]) Delete(Up[0], key);
        Store(Up[0], extra, [1]);
    }

    [Fact]
    public void A_copy_that_is_longer_than_a_record_of_the_log_is_stored_whole_or_not_at_all()
    {
        StoreAll(bytes: 250_000, entries: 20, count: 1);
        var holder = Holders[0];
        holder.Kill();
        var log = holder.Store.Open();
        var lastPart = log.Records.ToList().FindLastIndex(record => record.Length > 250_000);

        Assert.Equal(20, CountValues(log));
        Assert.Equal(0, CountValues(log with { Records = [.. log.Records.Take(lastPart)] }));

        int CountValues(StoreContents contents) =>
            new NodeMachine(holder.Config, contents).Tables.Own.Held.Values.Count(value => value.Length == 250_000);
    }

    [Fact]
    public void Voters_do_not_send_each_other_the_registers_that_they_have()
    {
        StoreAll();
        cluster.Sent.Clear();
        var list = Up[0].Machine!.Voters.List;
        SimShutdown.Begin(Up.Except(Holders).Last(), leaves: true);
        cluster.Run(10);

        Assert.NotEqual(list!.Version, Up[0].Machine!.Voters.List!.Version);
        Assert.InRange(cluster.Sent.Where(sent => sent.Key.Kind == MessageKind.RegisterPage).Sum(sent => sent.Value), 1, 2000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [SystemTest]
    public void Writes_and_deletions_last_through_random_stops_crashes_and_lost_disks(int seed)
    {
        var random = new Random(seed);
        StoreAll();
        for (var round = 0; round < 15; round++)
        {
            var isCrash = random.Next(3) == 0;
            var losesDisk = random.Next(2) == 0;
            SimNode[] victims = [.. Holders.OrderBy(_ => random.Next()).Take(isCrash ? 1 : 2)];
            foreach (var node in victims)
            {
                if (isCrash) node.LosePower();
                else SimShutdown.Begin(node, leaves: losesDisk);
                cluster.Run(random.NextDouble());
            }

            // These race with the handover and the repair.
            var staying = Up.Except(victims).ToArray();
            foreach (var key in random.GetItems(Keys, 6))
            {
                var caller = staying[random.Next(staying.Length)];
                if (random.Next(3) > 0) Store(caller, key, [(byte)round]);
                else Delete(caller, key);
                cluster.Run(random.NextDouble() / 2);
            }
            cluster.Run(9);
            foreach (var node in victims) Restart(node, losesDisk);
            cluster.Run(25);
            AssertWhole();
        }
    }

    void StoreAll(int bytes = 1, int entries = 1, int count = int.MaxValue)
    {
        foreach (var key in Keys.Take(count)) Store(Up[0], key, new byte[bytes], entries);
        cluster.Run(2);
        Assert.Equal(2, Holders.Length);
    }

    void Store(SimNode node, InstanceId key, byte[] value, int entries = 1)
    {
        var import = new ImportState(GroupOf(key), [.. Enumerable.Range(0, entries).Select(at => new StateEntry($"{at}", value))]);
        Assert.IsType<StateResult>(cluster.Ask(node, import));
        stored[key] = value;
    }

    void Delete(SimNode node, InstanceId key)
    {
        Assert.Contains(Enumerable.Range(0, 10), _ => cluster.Ask(node, new DeleteInstance(key)) is InstanceWritten);
        stored.Remove(key);
    }

    void Restart(SimNode node, bool losesDisk)
    {
        if (losesDisk) node.LoseDisk();
        node.Config = node.Config with { Seeds = [Up[0].Address] };
        node.Start();
    }

    void AssertWhole()
    {
        foreach (var key in Keys)
        {
            var entries = Assert.IsType<StateResult>(cluster.Ask(Up[0], new ExportState(GroupOf(key)))).Entries;
            Assert.Equal(stored.GetValueOrDefault(key, []), entries.SelectMany(entry => entry.Value.ToArray()));
            var copies = Up.Count(node => node.Machine!.Library.State.Host.Server.Find(GroupOf(key))?.Bytes > 0);
            Assert.Equal(stored.ContainsKey(key) ? 2 : 0, copies);
        }
        Assert.DoesNotContain(Up.SelectMany(cluster.Problems), problem => problem.StartsWith("State", StringComparison.Ordinal));
    }

    static string GroupOf(InstanceId key) => $"instance/{key.Hash}";
}
