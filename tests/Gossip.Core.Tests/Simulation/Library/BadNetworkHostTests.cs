using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Work leaves a host that can only send, can only receive, is very slow or keeps restarting, and stays away from it.</summary>
public class BadNetworkHostTests
{
    readonly HostCluster cluster = HostCluster.Start(3, hasVoters: true);
    readonly List<(long Id, LockStatus Status)> events = [];

    public static TheoryData<string> Faults => ["only sends", "only receives", "3 s away", "6 s away", "20 s away"];

    public static MatrixTheoryData<string, int> FaultsOfEachHome => new(Faults.Select(row => row.Data), [0, 1]);

    SimNode[] Nodes => cluster.Nodes;

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_singleton_and_shards_leave_it_and_shards_return_after_the_repair(string fault)
    {
        var apps = Array.ConvertAll(Nodes, node => new LockedWork(node, GroupRules.None));
        cluster.Run(10);
        var bad = Array.FindIndex(apps, app => app.Running.Contains(LockedWork.Singleton));

        Impair(bad, fault);
        cluster.Run(SettlingSeconds(fault));

        AssertAllRunsOn([.. apps.Where(app => app != apps[bad])], seconds: 90);
        Repair(bad);
        cluster.Run(90);
        Assert.Equal(4, apps[bad].Running.Count);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_singleton_leaves_the_host_that_it_prefers(string fault)
    {
        var rules = GroupRules.TryRead("""
            {"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[
              {"weight":1,"preference":{"matchExpressions":[{"key":"rack","operator":"In","values":["r1"]}]}}]}}
            """)!;
        var apps = Array.ConvertAll(Nodes, node => new LockedWork(node, rules));
        cluster.Run(10);
        Assert.Contains(LockedWork.Singleton, apps[1].Running);

        Impair(1, fault);
        cluster.Run(SettlingSeconds(fault));

        AssertAllRunsOn([apps[0], apps[2]], seconds: 60);
    }

    [Theory]
    [InlineData("only sends", 15)]
    [InlineData("only receives", 16)]
    [InlineData("3 s away", 25)]
    [InlineData("6 s away", 25)]
    public void A_lock_passes_on_although_its_holder_asks_for_it_again(string fault, int seconds)
    {
        Acquire(1, id: 1);
        cluster.Run(8);
        Acquire(1, id: 2);
        Acquire(0, id: 3);

        Impair(1, fault);

        Assert.True(IsAcquired(3, seconds));
        Assert.Equal([(1, LockStatus.Held), (1, LockStatus.Lost), (3, LockStatus.Held)], events);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void It_does_not_keep_a_free_lock_from_others(string fault)
    {
        Acquire(1, id: 1, "other"); // Without a token, its requests would be rejected anyway.
        cluster.Run(1);
        Nodes[1].Ask(new ReleaseLock(1), _ => { });
        Impair(1, fault);
        Acquire(1, id: 2);
        cluster.Run(26);

        for (var id = 3; id < 30; id++)
        {
            Acquire(0, id);
            Assert.True(IsAcquired(id, seconds: 0.1));
            Nodes[0].Ask(new ReleaseLock(id), _ => { });
            cluster.Run(2);
        }
        Repair(1);
        Assert.True(IsAcquired(2, seconds: 60));
    }

    [Theory]
    [MemberData(nameof(FaultsOfEachHome))]
    public void A_queue_leaves_it(string fault, int home)
    {
        cluster.Store(new QueueSpec(1, Copies: 2, MinCopies: 1, GroupRules.None));
        cluster.EnqueueMany(Nodes[0], 1);
        var bad = cluster.Holders[home].Index;
        var sound = Nodes[(bad + 1) % 3];
        HashSet<string> started = [];
        cluster.Serve(sound, item => started.Add(item.Id));

        Impair(bad, fault);
        cluster.Run(SettlingSeconds(fault));

        for (var i = 1; i < 30; i++)
        {
            Assert.Equal(QueueStatus.Done, cluster.Call(sound, HostCluster.Item($"{i}", 0), seconds: 1).Status);
            cluster.Run(2);
            Assert.Contains($"{i}", started);
        }
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_schedule_whose_tick_runs_on_it_goes_on_elsewhere(string fault)
    {
        List<(int Host, long At)> ticks = [];
        foreach (var node in Nodes)
        {
            node.Signalled = (_, hostEvent) =>
            {
                if (hostEvent is not RunTick tick) return;
                ticks.Add((node.Index, tick.Run.Tick.At));
                if (ticks.Count == 1) Impair(node.Index, fault);
                cluster.World.After(1.Seconds(), () => node.Ask(new EndTick(tick.Id, null, IsInterrupted: false), _ => { }));
            };
            node.Ask(new DeclareSchedule(ScheduleSpec.Every("report", 5_000)), _ => { });
        }
        cluster.Run(SettlingSeconds(fault));
        var before = ticks.Count;

        cluster.Run(60);

        Assert.Equal(12, ticks[before..].Where(tick => tick.Host != ticks[0].Host).Distinct().Count());
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_singleton_pod_leaves_it(string fault)
    {
        var pods = Cluster.Of(3).Singletons(1).ExpectOneOwnerPerPod().For(20.Seconds());
        var bad = Array.FindIndex(pods.World.Nodes, Runs);

        Impair(pods.World, bad, fault);
        pods.For((SettlingSeconds(fault) + 30).Seconds());

        for (var second = 0; second < 60; second++)
            Assert.Contains(pods.For(1.Seconds()).World.Nodes, node => node.Index != bad && Runs(node));

        static bool Runs(SimNode node) => node.Runtime.Pods.Values.Any(pod => pod.Launch.Template.IsSingleton && pod.IsAnythingUp);
    }

    [Fact]
    public void A_holder_whose_clock_stood_still_gives_up_when_the_voters_name_its_successor()
    {
        Acquire(1, id: 1);
        cluster.Run(6.5);
        Nodes[1].Pause();
        cluster.World.Cut(1..2);
        Acquire(0, id: 2);
        cluster.Run(20);

        Nodes[1].Clock.LoseTime(20.Seconds());
        Repair(1);
        Nodes[1].Resume();
        cluster.Run(0.5);

        Assert.Equal([(1, LockStatus.Held), (2, LockStatus.Held), (1, LockStatus.Lost)], events);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_host_that_keeps_crashing_gets_no_shards_until_it_stays_up(bool losesDisk)
    {
        var apps = Array.ConvertAll(Nodes, node => new LockedWork(node, GroupRules.None));
        cluster.Run(10);
        for (var crashes = 1; crashes < 10; crashes++)
        {
            Nodes[1].Kill();
            if (losesDisk) Nodes[1].LoseDisk();
            cluster.Run(1);
            Nodes[1].Start();
            apps[1] = new LockedWork(Nodes[1], GroupRules.None);
            if (crashes <= 3) cluster.Run(4);
            else AssertAllRunsOn([apps[0], apps[2]], seconds: 4);
        }
        cluster.Run(40);
        Assert.Equal(4, apps[1].Running.Count);
    }

    [Fact]
    public void A_host_whose_peers_were_paused_does_not_take_itself_for_slow()
    {
        foreach (var peer in Nodes[1..]) peer.Pause();
        cluster.Run(12);
        foreach (var peer in Nodes[1..]) peer.Resume();

        bool IsSlow() => Nodes[0].Machine!.Members.IsNetworkSlow(Nodes[0].Now.Monotonic);
        Assert.False(cluster.World.RunUntil(IsSlow, 10.Seconds(), TimeSpan.FromMilliseconds(10)));
    }

    /// <summary>A slow host needs two round trips to find that out, and half of one to say so.</summary>
    static int SettlingSeconds(string fault) => fault == "20 s away" ? 150 : 60;

    void AssertAllRunsOn(LockedWork[] apps, int seconds)
    {
        for (var step = 0; step < seconds * 5; step++)
        {
            Assert.Equal(1 + (2 * LockedWork.Shards), apps.SelectMany(app => app.Running).Distinct().Count());
            cluster.Run(0.2);
        }
    }

    void Impair(int host, string fault) => Impair(cluster.World, host, fault);

    static void Impair(World world, int host, string fault)
    {
        var network = world.Network;
        if (int.TryParse(fault.Split(' ')[0], out var seconds)) network.Distance[host] = seconds.Seconds();
        foreach (var other in Enumerable.Range(0, world.Nodes.Length).Where(other => other != host))
        {
            network.Block(other, host, fault == "only sends");
            network.Block(host, other, fault == "only receives");
        }
    }

    void Repair(int host)
    {
        cluster.World.Network.Distance[host] = TimeSpan.Zero;
        cluster.World.Network.Heal();
    }

    void Acquire(int host, long id, string name = "invoice")
    {
        Nodes[host].Signalled = (node, hostEvent) =>
        {
            var change = (LockChanged)hostEvent;
            events.Add((change.Id, change.Status));
            if (change.Status == LockStatus.Lost) cluster.World.After(TimeSpan.Zero, () => node.Ask(new ReleaseLock(change.Id), _ => { }));
        };
        Nodes[host].Ask(new AcquireLock(id, name, Waits: true), _ => { });
    }

    bool IsAcquired(long id, double seconds) =>
        cluster.World.RunUntil(() => events.Contains((id, LockStatus.Held)), TimeSpan.FromSeconds(seconds), TimeSpan.FromMilliseconds(10));
}
