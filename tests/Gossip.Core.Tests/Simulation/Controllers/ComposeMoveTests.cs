using Gossip.Core.Moves;
using Gossip.Core.Ports;

namespace Gossip.Simulation.Tests;

/// <summary>Moves of Compose services that have no <c>update_config</c>.</summary>
public sealed class ComposeMoveTests
{
    const string Port = """ "ports":[{"containerPort":80}], """;

    [Theory, InlineData(1, Port), InlineData(2, "")]
    public void A_service_with_a_port_or_several_replicas_stays_ready_through_a_drain(int replicas, string ports)
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => Deploy(cluster, "web", replicas, ports)).Operators.Drain(0, startsFirst: true);

        Assert.Equal([0, replicas], cluster.Run(40, () => cluster.AreReady(replicas)).Counts());
    }

    [Fact]
    public void A_worker_never_runs_twice_in_a_drain()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => Deploy(cluster, "worker")).Operators.Drain(0, startsFirst: true);

        Assert.Equal([0, 1], cluster.Run(20, () => cluster.Runs.Length <= 1).Counts());
    }

    [Theory, InlineData("all", "worker"), InlineData("replicas", "web worker")]
    public void A_plan_lists_the_pods_that_may_not_move_with_their_reasons(string policy, string skipped)
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.OnlyOn(0, () => Deploy(Deploy(cluster, "worker"), "web", ports: Port)).Run(LoadedCluster.SecondsToMeasure);
        Reply? reply = null;

        cluster.World.Nodes[1].Ask(new PlanMoves(MoveSettings.Parse(policy)!.Value), plan => reply = plan);

        var pods = Assert.IsType<MovesPlanned>(reply).Skipped.OrderBy(pod => pod.Name, StringComparer.Ordinal).ToList();
        Assert.Equal(skipped.Split(' '), pods.Select(pod => pod.Name.Split('-')[0]));
        Assert.Equal("n00", pods[^1].Node);
        Assert.Contains("without ports or 'order: start-first'", pods[^1].Why, StringComparison.Ordinal);
    }

    static LoadedCluster Deploy(LoadedCluster cluster, string name, int replicas = 1, string ports = "") => cluster.Deploy(
        name, replicas, container: ports, workloadAnnotations: """ "gossip.dev/checksum":"1" """,
        labels: """ "app.kubernetes.io/part-of":"shop", """);
}
