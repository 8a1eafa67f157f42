using Gossip.Simulation.Runs;

namespace Gossip.Simulation.Tests;

public class RandomScenarioTests
{
    /// <summary>Without these the checkers would have had little to check.</summary>
    static readonly string[] MustHappen =
    [
        "a bidder refuses", "a container exits", "a datagram arrives twice", "a datagram hits a partition", "a datagram is lost",
        "a datagram straggles", "a disk is lost", "a machine is lost for good", "a machine is lost with its pods", "a member is buried",
        "a node is deaf or mute", "a pod cannot be prepared", "a pod survives its node's process", "a process is killed",
        "a process is paused", "a process stops cleanly", "a row is removed", "a second copy is drained", "a store is compacted",
        "a stream finds nobody", "a stream is refused", "a suspicion is refuted", "a torn record is cut off", "a user deletes",
        "a user edits", "a user scales", "a wall clock is stepped", "an ask or award of an older epoch arrives", "several nodes bid",
        "the network splits", "unsynced bytes are lost", "a pod is evicted for one of greater priority",
        "Liveness fails", "PostStart fails", "Readiness fails", "Startup fails", "PreStop passes", "a container cannot be started",
        "a container is stopped and its pod is not",
        "a container runs again after DependencyLost",
        "a node starts while its engine is gone", "a pod has failed for good", "a pod has succeeded for good",
        "a pod is found again when its engine returns", "a status tells CrashLoopBackOff", "a status tells ImagePullBackOff",
        "a status tells WaitingForDependencies", "an engine is lost",
        "a node is drained", "a node is tainted", "a pod is evicted", "a budget forbids an eviction",
        "a gang is awarded at once", "a gang's pod starts",
        "a create is acknowledged", "an edit is acknowledged", "a delete is acknowledged", "all machines lose power at once",
        "an fsync fails", "a disk is full", "a disk has room again", "two parts reach only a third",
        "a singleton runs", "a disk forgets", "a disk lies about fsync", "an fsync hangs", "a write to a read-only disk fails",
        "a disk that lied loses what it had promised", "a damaged node has the rest from a peer",
        "a machine comes back at another address", "a machine comes back with its clock years off",
        "members are upgraded to a newer wire", "a session is complete",
    ];

    /// <summary>Small clusters meet more faults a second of computing, large ones have more to lose.</summary>
    [SystemTest]
    [Fact]
    public void Clusters_survive_whatever_their_seeds_draw_and_the_rare_paths_ran()
    {
        var small = SimulationRun.Run(new SimOptions(Nodes: 5, Pods: 12, Seeds: 60, Parallelism: 2));
        var large = SimulationRun.Run(new SimOptions(Nodes: 10, Pods: 40, Seeds: 20, Parallelism: 2));
        Assert.Empty(small.Violations);
        Assert.Empty(large.Violations);
        var ran = small.Sometimes.Concat(large.Sometimes).Where(path => path.Value > 0).Select(path => path.Key).ToHashSet();
        Assert.DoesNotContain(MustHappen, path => !ran.Contains(path));
    }

    /// <summary>A fault that is left out changes no draw of the others.</summary>
    [SystemTest]
    [Fact]
    public void A_run_without_faults_has_none()
    {
        var calm = SimulationRun.Run(new SimOptions(Nodes: 4, Pods: 4, Seeds: 1, FirstSeed: 7) { Only = [] });
        Assert.Empty(calm.Violations);
        Assert.DoesNotContain("a process is killed", calm.Sometimes.Keys);
        Assert.Contains("processes are killed", calm.NeverRan);
    }

    /// <summary>
    /// One that must be apart from others, with only a full node left for it; gangs that were lost whole with the power; and a pod that had
    /// that one evicted which it depends on, and waited for it.
    /// </summary>
    [SystemTest]
    [Theory, InlineData(1015UL), InlineData(1123UL), InlineData(2172UL)]
    public void What_was_found_once_stays_away(ulong seed) =>
        Assert.Empty(SimulationRun.Run(new SimOptions(Nodes: 8, Pods: 30, Seeds: 1, FirstSeed: seed)).Violations);

    /// <summary>
    /// A survivor that was stopped while it was admitted again: its row stayed for ever. And an auctioneer that had forgotten an epoch, and
    /// asked for it in vain for ever. And a survivor that waited for what it depends on, and stayed beside the one that had replaced it,
    /// which
    /// waited as well. And a grace that ended while a second admission stood: the view showed the first for ever.
    /// </summary>
    [SystemTest]
    [Theory, InlineData(10, 40, 900024UL), InlineData(10, 40, 4083UL), InlineData(5, 20, 4098UL), InlineData(10, 40, 4001UL)]
    [InlineData(3, 6, 99UL)] // a finished pod stayed for ever in an engine that was away when its node started
    [InlineData(3, 6, 214UL), InlineData(3, 6, 146UL)] // a crash, and a stop, that such an engine had kept to itself
    [InlineData(3, 6, 1322UL)] // an engine came and went before its node had begun
    [InlineData(3, 6, 1769UL)] // a node whose disk had hung was never asked again
    [InlineData(3, 6, 2647UL)] // a disk kept the status of a finished pod and lost its completion
    [InlineData(3, 6, 812UL), InlineData(3, 6, 1972UL)] // W1 judged a step by what came while it was being written
    [InlineData(3, 6, 8336UL)] // two faults left a disk with files of another node only
    [InlineData(3, 6, 7777UL), InlineData(3, 6, 8110UL)] // a Job did all its work, and a disk lost the record of some
    [InlineData(3, 6, 3936UL)] // the simulator let a process that had died go on preparing a pod
    [InlineData(5, 12, 65UL)] // a new node that had not met the auctioneer gave a first run the same name
    [InlineData(5, 12, 217UL)] // a checker took a write that came back to a restored disk for a new one
    [InlineData(5, 12, 948UL)] // a checker expected a gang to run although half of it was never created
    [InlineData(2, 2, 4UL)] // had no room for what every run makes
    public void What_was_found_once_in_clusters_of_other_sizes_stays_away(int nodes, int pods, ulong seed) =>
        Assert.Empty(SimulationRun.Run(new SimOptions(nodes, pods, Seeds: 1, FirstSeed: seed)).Violations);

    [Fact]
    [SystemTest]
    public void The_same_seeds_give_the_same_hash_however_many_run_at_once()
    {
        var one = SimulationRun.Run(new SimOptions(Nodes: 5, Pods: 10, Seeds: 4, FirstSeed: 100, Parallelism: 1));
        var two = SimulationRun.Run(new SimOptions(Nodes: 5, Pods: 10, Seeds: 4, FirstSeed: 100, Parallelism: 2));
        Assert.Equal(one.Hash, two.Hash);
        Assert.Equal(one.Events, two.Events);
        Assert.NotEqual(one.Hash, SimulationRun.Run(new SimOptions(Nodes: 5, Pods: 10, Seeds: 4, FirstSeed: 101)).Hash);
    }
}
