using Gossip.Core;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>The state of instances and singletons that do not run, while hosts come and go.</summary>
public sealed class StateHandoverTests
{
    readonly HostCluster cluster = HostCluster.Start(5, hasVoters: true);
    readonly Dictionary<string, string> stored = [];

    /// <summary>All in one partition.</summary>
    static readonly InstanceId[] Keys =
    [
        .. Enumerable.Range(0, int.MaxValue).Select(StateRun.IdOf).Where(id => Partitions.Of(GroupOf(id)) == "partition/0").Take(20),
    ];

    SimNode[] Up => Array.FindAll(cluster.Nodes, node => node.IsUp);

    SimNode[] Holders => Array.FindAll(Up, node => node.Machine!.Library.State.Host.Server.Bytes > 0);

    [Fact]
    public void The_last_holder_hands_over_without_the_voters()
    {
        StoreSingleton(bytes: 200_000, entries: 9);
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
        StoreSingleton(bytes: 1, entries: 1);
        var holders = Holders;
        Array.Fill(cluster.World.Network.Distance, 20.Milliseconds());

        cluster.World.Handle(holders[first], NodeInput.StopRequested());
        cluster.Run(0.5);
        cluster.World.Handle(holders[1 - first], NodeInput.StopRequested());
        cluster.Run(2);

        Assert.Equal(2, Holders.Except(holders).Count());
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
    public void A_deletion_spares_a_neighbour_that_is_being_opened()
    {
        var table = RecordTable.Parse("deleted 5 0\ninstance/a 1 10 1 0 0 owned\ninstance/b 1 20 2 20 1 owned n@1");
        table.Set("instance/b", GroupRecord.None, default);

        Assert.True(table["instance/b"].Deleted.Contains(20));
        Assert.True(table["instance/b"].Deleted.Contains(LogPoint.Unknown));
        Assert.False(table["instance/a"].Deleted.Contains(10));
    }

    [Fact]
    public void A_copy_that_is_longer_than_a_record_of_the_log_is_stored_whole_or_not_at_all()
    {
        StoreSingleton(bytes: 250_000, entries: 20);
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
                if (random.Next(3) > 0) Store(caller, key, $"{round}");
                else Delete(caller, key);
                cluster.Run(random.NextDouble() / 2);
            }
            cluster.Run(9);
            foreach (var node in victims) Restart(node, losesDisk);
            cluster.Run(25);
            AssertWhole();
        }
    }

    void StoreAll()
    {
        foreach (var key in Keys) Store(Up[0], key, "first");
        cluster.Run(2);
        Assert.Equal(2, Holders.Length);
    }

    void StoreSingleton(int bytes, int entries)
    {
        StateEntry[] all = [.. Enumerable.Range(0, entries).Select(at => new StateEntry($"{at}", new byte[bytes]))];
        Assert.IsType<StateResult>(cluster.Ask(Up[0], new ImportState("singleton/importer", all)));
        cluster.Run(2);
        Assert.Equal(2, Holders.Length);
    }

    void Store(SimNode node, InstanceId key, string value)
    {
        Assert.IsType<StateResult>(cluster.Ask(node, new ImportState(GroupOf(key), [StateRun.Entry(value)])));
        stored[GroupOf(key)] = value;
    }

    void Delete(SimNode node, InstanceId key)
    {
        Assert.Contains(Enumerable.Range(0, 10), _ => cluster.Ask(node, new DeleteInstance(key)) is InstanceWritten);
        stored.Remove(GroupOf(key));
    }

    void Restart(SimNode node, bool losesDisk)
    {
        if (losesDisk) node.LoseDisk();
        node.Config = node.Config with { Seeds = [Up[0].Address] };
        node.Start();
    }

    void AssertWhole()
    {
        Assert.Equal(stored, cluster.Export());
        Assert.Equal(2, Holders.Length);
        Assert.DoesNotContain(Up.SelectMany(cluster.Problems), problem => problem.StartsWith("State", StringComparison.Ordinal));
    }

    static string GroupOf(InstanceId key) => $"instance/{key.Hash}";
}
