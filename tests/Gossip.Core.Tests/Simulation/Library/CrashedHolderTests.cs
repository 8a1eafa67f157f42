using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>When the lock of a crashed process passes on before its lease has expired, and when it must not.</summary>
public class CrashedHolderTests
{
    readonly List<(long Id, LockStatus Status)> events = [];
    World world = null!;
    long token;

    SimNode[] Nodes => world.Nodes;

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(2, 1, 0)]
    [InlineData(2, 1, 1)]
    [InlineData(2, 2, 0)]
    [InlineData(3, 3, 0)]
    public void A_holder_that_restarts_on_its_directory_has_its_lock_again_at_once(int hosts, int voters, int holder)
    {
        Start(hosts, voters);
        Assert.True(Acquires(holder, id: 1, seconds: 2));
        for (var id = 2; id < 5; id++)
        {
            world.RunFor(2.Seconds());
            Restart(holder);
            Assert.True(Acquires(holder, id, seconds: 0.5));
        }
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 3)]
    public void A_copy_of_the_directory_waits_for_the_lease(int hosts, int voters)
    {
        Start(hosts, voters);
        Hold(0);
        Nodes[0].Store.Processes = null;
        Restart(0);
        Assert.False(Acquires(0, id: 2, seconds: 11));
        Assert.True(IsAcquired(2, seconds: 6));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_restarts_honours_the_locks_of_others(bool hasOlderFiles)
    {
        Start(3, 1);
        Assert.True(Acquires(0, id: 9, seconds: 2, name: "other"));
        world.RunFor(3.Seconds());
        var older = Nodes[0].Store.Copy();
        Hold(1);
        Nodes[0].Kill();
        if (hasOlderFiles) Nodes[0].Store.Restore(older);
        Nodes[0].Start();
        Assert.False(Acquires(2, id: 2, seconds: hasOlderFiles ? 11 : 30));
        if (!hasOlderFiles) Assert.DoesNotContain((1, LockStatus.Lost), events);
    }

    [Fact]
    public void A_voter_that_restarts_waits_for_a_holder_that_it_cannot_reach()
    {
        Start(2, 1);
        Hold(1);
        world.Cut(1..);
        Restart(0);
        Assert.True(Acquires(0, id: 2, seconds: 20));
        Assert.Equal([(1, LockStatus.Held), (1, LockStatus.Lost), (2, LockStatus.Held)], events);
    }

    [Fact]
    public void A_copy_of_an_ended_grant_does_not_cost_the_holder_its_lock()
    {
        Start(3, 1);
        Hold(1);
        Nodes[1].Pause();
        Assert.True(Acquires(2, id: 2, seconds: 20));
        Nodes[1].Resume();
        world.RunFor(5.Seconds());
        Restart(0); // Both report a claim, because the first has not released what it lost.
        world.RunFor(20.Seconds());
        Assert.DoesNotContain((2, LockStatus.Lost), events);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_crash_is_logged_as_a_warning(bool leaves)
    {
        Start(3, 1);
        using var log = new StringWriter();
        world.Log = log;
        SimShutdown.Begin(Nodes[2], leaves);
        world.RunFor(20.Seconds());
        Assert.DoesNotContain("Warning", log.ToString());
        Nodes[1].Kill();
        world.RunFor(5.Seconds());
        Assert.Contains("Warning MemberChanged", log.ToString());
    }

    [Fact]
    public void A_voter_grants_nothing_to_a_process_that_is_not_on_its_disk_yet()
    {
        Start(2, 1);
        Hold(0);
        Nodes[0].SyncDelay = 2.Seconds();
        Assert.False(Acquires(1, id: 2, seconds: 1, name: "other"));
        Assert.True(IsAcquired(2, seconds: 2));
    }

    [Theory]
    [InlineData(2, 1, 1)]
    [InlineData(3, 3, 1)]
    [InlineData(6, 5, 5)]
    public void Fast_failover_passes_on_only_the_locks_that_asked_for_it(int hosts, int voters, int holder)
    {
        Start(hosts, voters);
        Assert.True(Acquires(holder, id: 3, seconds: 2, name: "other"));
        Hold(holder, isFast: true);
        Assert.False(Acquires(0, id: 2, seconds: 10, isFast: true));
        Nodes[holder].Kill();
        Assert.True(IsAcquired(2, seconds: 0.1));
        Assert.False(Acquires(0, id: 4, seconds: 11, isFast: true, name: "other"));
    }

    [Theory]
    [InlineData("pause")]
    [InlineData("partition")]
    [InlineData("power")]
    public void Fast_failover_waits_for_a_silent_holder(string fault)
    {
        Start(3, 3);
        Hold(0, isFast: true);
        if (fault == "pause") Nodes[0].Pause();
        else if (fault == "partition") world.Cut(..1);
        else Nodes[0].LosePower();
        Assert.False(Acquires(1, id: 2, seconds: 11, isFast: true));
        Assert.True(IsAcquired(2, seconds: 6));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_holder_whose_proxy_fakes_its_end_stops_and_is_waited_for_if_it_responds(bool isCutOff)
    {
        Start(3, 3);
        Hold(0, isFast: true);
        if (isCutOff) world.Cut(..1);
        world.Watches.Forge(Nodes[0]);
        Assert.Equal(isCutOff, Acquires(1, id: 2, seconds: 5, isFast: true));
        Assert.Equal((1, LockStatus.Lost), events[1]);
    }

    [Fact]
    public void A_holder_with_fast_failover_outlives_the_crash_of_one_voter_after_another()
    {
        Start(3, 3);
        Hold(0, isFast: true);
        foreach (var voter in (int[])[1, 2, 1])
        {
            Restart(voter);
            world.RunFor(8.Seconds());
        }
        Assert.Equal([(1, LockStatus.Held)], events);
    }

    [Fact]
    public void A_holder_with_fast_failover_outlives_the_crash_of_the_only_voter()
    {
        Start(2, 1);
        Hold(1, isFast: true);
        Restart(0);
        world.RunFor(20.Seconds());
        Assert.Equal([(1, LockStatus.Held)], events);
    }

    void Start(int hosts, int voters)
    {
        world = new World(hosts, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", WorldFaults.None with { Seeds = 1 });
        foreach (var node in Nodes)
        {
            node.Signalled = (_, hostEvent) => Record((LockChanged)hostEvent);
            node.Start();
        }
        world.RunFor(3.Seconds());
        Nodes[0].Ask(new ChangeVoters([.. Nodes[..voters].Select(node => node.Config.Card.Name)], []), _ => { });
        world.RunFor(15.Seconds());
    }

    void Record(LockChanged change)
    {
        events.Add((change.Id, change.Status));
        if (change.Status != LockStatus.Held) return;
        Assert.True(change.Token > token);
        token = change.Token;
    }

    void Restart(int node)
    {
        Nodes[node].Kill();
        Nodes[node].Start();
    }

    void Hold(int node, bool isFast = false)
    {
        Assert.True(Acquires(node, id: 1, seconds: 2, isFast));
        world.RunFor(7.Seconds());
    }

    bool Acquires(int node, long id, double seconds, bool isFast = false, string name = "invoice")
    {
        Nodes[node].Ask(new AcquireLock(id, name, Waits: true) { FastFailover = isFast }, _ => { });
        return IsAcquired(id, seconds);
    }

    bool IsAcquired(long id, double seconds)
    {
        var isHeld = world.RunUntil(
            () => events.Contains((id, LockStatus.Held)), TimeSpan.FromSeconds(seconds), TimeSpan.FromMilliseconds(10));
        Assert.Empty(world.Violations);
        return isHeld;
    }
}
