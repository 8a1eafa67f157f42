using Gossip.Core.Membership;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Library;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class MachineShutdownTests
{
    const string Hook = """ "lifecycle":{"preStop":{"exec":{"command":["save"]}}} """;

    static readonly string OnVolume = Workloads.Spec(
        """ "replicas":1, "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{}}] """,
        pod: """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """);

    [Theory, InlineData(2, 1UL), InlineData(3, 2UL), InlineData(5, 3UL)]
    public void Pods_start_elsewhere_at_once_and_the_node_takes_pods_again_after_the_boot(int nodes, ulong seed)
    {
        var cluster = Start(nodes, seed).Apply("Deployment/web", Workloads.Spec($"\"replicas\":{nodes}")).For(15.Seconds());
        var machine = cluster.World.Nodes.First(node => node.Runtime.Pods.Count > 0);
        cluster.SlowToStop(machine.Index, 20.Seconds());

        SimShutdown.BeginOfMachine(machine);
        cluster.For(1.Seconds());
        Assert.All(cluster.World.Nodes, node => Assert.True(node.Machine!.Members.Find(machine.Id)!.IsShuttingDown));
        Assert.Equal(
            nodes, cluster.World.Nodes.Where(node => node != machine).Sum(node => node.Runtime.Pods.Values.Count(pod => pod.Runs)));
        Assert.NotEmpty(machine.Runtime.Pods);

        WaitUntilOff(cluster, machine);
        cluster.For(60.Seconds()).Restart(machine.Index).For(10.Seconds());
        Assert.All(cluster.World.Nodes, node => Assert.False(node.Machine!.Members.Find(machine.Id)!.IsShuttingDown));
        cluster.Apply("Deployment/web", $"{{\"replicas\":{3 * nodes}}}").For(10.Seconds()).ExpectRest();
        Assert.NotEmpty(machine.Runtime.Pods);
    }

    [Fact]
    public void A_restart_of_the_node_alone_interrupts_nothing()
    {
        var cluster = Start(3).Apply("Deployment/web", Workloads.Spec("\"replicas\":6")).For(15.Seconds());
        var before = Runs(cluster);
        cluster.Stop(0).For(20.Seconds()).Restart(0).For(20.Seconds());
        Assert.Equal(before, Runs(cluster));
    }

    [Fact]
    public void A_pod_on_a_local_volume_stops_and_runs_again_as_the_same_pod_even_if_no_peer_is_back()
    {
        var cluster = Start(3).Apply("StatefulSet/db", OnVolume).For(15.Seconds());
        var before = Runs(cluster);
        var home = cluster.World.Nodes[Assert.Single(cluster.Running("db-0"))];
        ShutDown(cluster, home);
        ShutDown(cluster, [.. cluster.World.Nodes.Where(node => node != home)]);

        cluster.Restart(home.Index).For(10.Seconds());
        Assert.Equal(before, Runs(cluster));
    }

    /// <summary>With a hook, the container's exit is reported before the pod's end.</summary>
    [Fact]
    public void A_Job_without_retries_fails_with_the_shutdown()
    {
        var cluster = Start(1).Apply("Job/long", Workloads.Job("server", "\"backoffLimit\":0")).For(20.Seconds());

        ShutDown(cluster, cluster.World.Nodes);
        cluster.Restart(0).For(20.Seconds());

        Assert.Empty(Runs(cluster));
        Assert.Equal(PodReasons.NodeShutdown, Assert.Single(cluster.View().Pods).Standing!.Status.Reason);
        Assert.Equal("BackoffLimitExceeded", cluster.Object("Job/long").Job!.Failure);
    }

    [Fact]
    public void A_Job_on_a_lone_node_runs_again_after_the_boot_and_has_not_failed()
    {
        var job = Workloads.Spec("\"backoffLimit\":1", Hook, "\"restartPolicy\":\"Never\",");
        var cluster = Start(1).Apply("Job/long", job).Apply("Job/done", Workloads.Job("once", "\"backoffLimit\":0")).For(20.Seconds());
        var before = Assert.Single(Runs(cluster));

        ShutDown(cluster, cluster.World.Nodes);
        cluster.Restart(0).For(20.Seconds());
        Assert.Equal([before], Runs(cluster));
        Assert.Equal([PodPhase.Running, PodPhase.Succeeded], cluster.View().Pods.Select(pod => pod.Phase).Order());
    }

    [Theory, InlineData(1UL, 0), InlineData(2UL, 3), InlineData(3UL, 40), InlineData(4UL, 400), InlineData(5UL, 2000)]
    public void All_machines_can_shut_down_together_and_come_back_whole(ulong seed, int millisecondsApart)
    {
        var cluster = Cluster.Of(4).Seed(seed).Pods(8).Singletons(1).Apply("StatefulSet/db", OnVolume).For(40.Seconds());
        string[] before = [.. cluster.RunningNow.Order(StringComparer.Ordinal)];
        foreach (var machine in cluster.World.Nodes)
        {
            SimShutdown.BeginOfMachine(machine);
            cluster.For(millisecondsApart.Milliseconds());
        }
        Assert.InRange(WaitUntilOff(cluster, cluster.World.Nodes), TimeSpan.Zero, 12.Seconds());

        foreach (var machine in cluster.World.Nodes) cluster.Restart(machine.Index).For(1.Seconds());
        cluster.For(60.Seconds()).ExpectRest();
        Assert.Equal(before, cluster.RunningNow.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_long_grace_period_is_cut_short_before_the_service_manager_loses_patience()
    {
        var spec = Workloads.Spec("\"replicas\":2", pod: "\"terminationGracePeriodSeconds\":3600,");
        var cluster = Start(1).Apply("Deployment/slow", spec).For(10.Seconds()).SlowToStop(0, 7200.Seconds());
        Assert.InRange(ShutDown(cluster, cluster.World.Nodes), 15.Seconds(), 35.Seconds());
    }

    [Fact]
    public void Pods_of_an_engine_that_stopped_first_get_their_grace_period_and_then_hold_nothing_up()
    {
        var spec = Workloads.Spec("\"replicas\":2", pod: "\"terminationGracePeriodSeconds\":10,");
        var cluster = Start(2).Apply("StatefulSet/db", spec).For(15.Seconds());
        var machine = cluster.World.Nodes.First(node => node.Runtime.Pods.Count > 0);
        machine.Runtime.LoseEngine(EngineFate.PodsVanish);

        Assert.InRange(ShutDown(cluster, machine), 10.Seconds(), 12.Seconds());
        Assert.Equal(2, cluster.For(3.Seconds()).Launches().Count());
    }

    [Fact]
    public void A_full_disk_neither_holds_up_the_shutdown_nor_keeps_pods_from_starting_elsewhere()
    {
        var cluster = Start(3).Apply("Deployment/web", Workloads.Spec("\"replicas\":3")).For(15.Seconds());
        var machine = cluster.World.Nodes.First(node => node.Runtime.Pods.Count > 0);
        cluster.FillDisk(machine.Index, isFull: true);

        Assert.InRange(ShutDown(cluster, machine), TimeSpan.Zero, 15.Seconds());
        Assert.Equal(3, cluster.For(3.Seconds()).Launches().Count());
    }

    [Theory, InlineData(2), InlineData(4)]
    public void A_voter_passes_its_vote_on(int hosts)
    {
        var cluster = HostCluster.Start(hosts, hasVoters: true);
        var voters = cluster.Nodes[0].Machine!.Voters.List!;
        var machine = cluster.Nodes.First(node => voters.Has(node.Id));
        SimShutdown.BeginOfMachine(machine);
        cluster.World.RunUntil(() => !machine.HasPower, 60.Seconds(), 20.Milliseconds());

        var next = cluster.Nodes.First(node => node != machine).Machine!.Voters.List!;
        Assert.False(next.Has(machine.Id));
        Assert.Equal(voters.Names.Length, next.Names.Length);
    }

    [Theory]
    [InlineData(2, 0), InlineData(2, 5), InlineData(2, 300), InlineData(3, 5), InlineData(5, 0), InlineData(5, 5), InlineData(5, 300)]
    public void Voters_that_shut_down_together_wait_for_nobody_and_decide_again_after_the_boot(int hosts, int millisecondsApart)
    {
        var cluster = HostCluster.Start(hosts, hasVoters: true);
        var size = cluster.Nodes[0].Machine!.Voters.List!.Names.Length;
        foreach (var machine in cluster.Nodes)
        {
            SimShutdown.BeginOfMachine(machine);
            cluster.Run(millisecondsApart / 1000.0);
        }
        cluster.Run(9);
        Assert.DoesNotContain(cluster.Nodes, node => node.HasPower);

        foreach (var machine in cluster.Nodes) machine.Start();
        cluster.Run(60);
        var lease = new CreateObject(new("Lease", "default", "after"), "coordination.k8s.io/v1", []);
        Assert.IsType<ObjectStored>(cluster.Ask(cluster.Nodes[0], lease));
        Assert.InRange(cluster.Nodes[0].Machine!.Voters.List!.Names.Length, size, hosts);
    }

    static Cluster Start(int nodes, ulong seed = 1) => Cluster.Of(nodes).Seed(seed).For(5.Seconds());

    static string[] Runs(Cluster cluster) => [.. cluster.Launches().Select(launch => launch.Pod.ToString()).Order(StringComparer.Ordinal)];

    static TimeSpan ShutDown(Cluster cluster, params SimNode[] machines)
    {
        foreach (var machine in machines) SimShutdown.BeginOfMachine(machine);
        return WaitUntilOff(cluster, machines);
    }

    /// <summary>Checks that the loss of power cuts off no pod.</summary>
    /// <returns>How long it took, in virtual time.</returns>
    static TimeSpan WaitUntilOff(Cluster cluster, params SimNode[] machines)
    {
        var began = cluster.Elapsed;
        cluster.Until(() =>
        {
            foreach (var machine in machines.Where(one => one.Machine?.Members.Find(one.Id)!.State == MemberState.Away))
                Assert.DoesNotContain(machine.Runtime.Pods.Values, pod => pod.IsAnythingUp);
            return machines.All(machine => !machine.HasPower);
        });
        return cluster.Elapsed - began;
    }
}
