using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Which pods keep their files through a reboot, and whose logs are saved when they are removed.</summary>
public sealed class LastLogTests
{
    Stops stops = null!;

    [Theory, InlineData(false), InlineData(true)]
    public void A_pod_keeps_its_files_through_each_reboot_and_counts_it_as_a_restart(bool isOrderly)
    {
        var cluster = Start(nodes: 1);
        var machine = cluster.World.Nodes[0];
        var run = Assert.Single(machine.Runtime.Pods.Keys);
        foreach (var restarts in (int[])[1, 2])
        {
            if (isOrderly) SimShutdown.BeginOfMachine(machine);
            else cluster.LoseMachine(0);
            cluster.Until(() => !machine.HasPower);
            Assert.Equal([run], machine.Runtime.Suspended);
            cluster.Restart(0).For(15.Seconds());

            var state = Assert.Single(cluster.View().Pods).Standing!.Status.Containers[0];
            Assert.Equal((ContainerStage.Running, restarts, PodReasons.StatusUnknown), (state.Stage, state.Restarts, state.Last?.Reason));
        }
        Assert.All(stops.All, stop => Assert.True(stop.KeepsFiles));
    }

    [Fact]
    public void A_pod_that_was_replaced_during_a_power_cut_is_removed_after_the_boot_and_its_log_is_saved()
    {
        var cluster = Start(nodes: 3);
        var machine = HomeIn(cluster);
        cluster.LoseMachine(machine.Index).For(60.Seconds()).Restart(machine.Index).For(15.Seconds());

        Assert.True(Assert.Single(stops.All).Logs is { WasLost: true, CopyTo: null, Containers.Length: 1 });
        Assert.Empty(machine.Runtime.Suspended);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_peer_gets_the_log_of_a_node_that_is_drained_or_shuts_down(bool shutsDown)
    {
        var cluster = Start(nodes: 2);
        var machine = HomeIn(cluster);
        if (shutsDown) SimShutdown.BeginOfMachine(machine);
        else cluster.Drain(machine.Index);
        cluster.For(40.Seconds());

        Assert.Equal(cluster.World.Nodes[1 - machine.Index].Id, NodeId.Of(stops.All[^1].Logs!.CopyTo!.Value.Name));
    }

    [Fact]
    public void A_scale_down_saves_the_log_on_its_node_and_a_deletion_saves_none()
    {
        var cluster = Start(nodes: 2);
        foreach (var replicas in (int[])[2, 1]) cluster.Apply("Deployment/web", $"{{\"replicas\":{replicas}}}").For(10.Seconds());
        Assert.True(Assert.Single(stops.All).Logs is { WasLost: false, CopyTo: null });

        cluster.DeleteUnchecked(0, "Deployment/web").For(10.Seconds());
        Assert.Equal([true, false], stops.All.Select(stop => stop.Logs is not null));
    }

    [Fact]
    public void A_peer_gets_the_log_of_a_finished_Job_when_its_node_leaves()
    {
        var cluster = Start(nodes: 2).Apply("Job/done", Workloads.Job("once", "\"backoffLimit\":0")).For(20.Seconds());
        var placement = cluster.View().Pods.Single(pod => pod.HasEnded).Standing!;
        cluster.World.Handle(cluster.World.NodeOf(placement.Node)!, NodeInput.LeaveRequested());
        cluster.For(20.Seconds());

        Assert.NotNull(Assert.Single(stops.All, stop => stop.Pod == placement.Run).Logs?.CopyTo);
    }

    Cluster Start(int nodes)
    {
        var cluster = Cluster.Of(nodes).For(5.Seconds()).Apply("Deployment/web", Workloads.Spec("\"replicas\":1")).For(15.Seconds());
        cluster.World.Add(stops = new Stops(cluster.World));
        return cluster;
    }

    static SimNode HomeIn(Cluster cluster) => cluster.World.Nodes.Single(node => node.Runtime.Pods.Count > 0);

    sealed class Stops(World world) : Checker(world, "")
    {
        public List<StopPod> All { get; } = [];

        public override void Performed(SimNode node, PodCommand command)
        {
            if (command is StopPod stop) All.Add(stop);
        }
    }
}
