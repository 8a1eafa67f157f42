using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Workloads with the annotations that Compose services get. The command "fail" exits within 5 s, and "once" succeeds.</summary>
public class ComposeServiceTests
{
    const string Checked = """ "start-check.gossip.dev/main":"80" """;
    const string Remains = """ "gossip.dev/remain":"true","gossip.dev/rerun":"false" """;

    static string Spec(string command, string annotations, int replicas = 1, string container = "", string volumes = "") => $$"""
        {"replicas":{{replicas}},"template":{"metadata":{"annotations":{ {{annotations}} } },"spec":{"runtimeClassName":"process",
          "volumes":[{{volumes}}],"containers":[{ {{container}} "name":"main","image":"i","command":["{{command}}"]}]} } }
        """;

    static string Task(string command, string version) =>
        Spec(command, $$""" {{Remains}},"version":"{{version}}" """, container: """ "restartPolicy":"Never", """);

    static PodView[] Pods(Cluster cluster) => [.. cluster.View().PodIndex.All];

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_version_that_crashes_after_it_has_listened_replaces_no_good_replica(ulong seed)
    {
        var cluster = Cluster.Of(3).Seed(seed).For(5.Seconds())
            .Apply("Deployment/web", Spec("serve", Checked, replicas: 3)).For(20.Seconds());
        cluster.Apply("Deployment/web", Spec("fail", Checked, replicas: 3))
            .Watch(120.Seconds(), pods => Assert.Equal(3, pods.Count(pod => pod.Template.Containers[0].Command is ["serve"])));

        cluster.Apply("Deployment/web", Spec("serve-again", Checked, replicas: 3)).For(90.Seconds());
        Assert.Equal(3, Pods(cluster).Count(pod => pod.Ready && pod.Template.Containers[0].Command is ["serve-again"]));
    }

    [Fact]
    public void A_task_runs_once_for_each_version_and_not_again_after_a_reboot()
    {
        var cluster = Cluster.Of(1).For(5.Seconds());
        foreach (var (command, version) in new[] { ("fail", "1"), ("once", "2"), ("once", "3") })
            Assert.Equal(1, cluster.Apply("Deployment/seed", Task(command, version)).RunsWithin(60.Seconds()));
        Assert.Equal("3", Assert.Single(Pods(cluster)).Template.Annotations["version"]);
        Assert.True(cluster.Object("Deployment/seed").Rollout!.IsWhole);

        Assert.Equal(0, cluster.LoseMachine(0).Restart(0).RunsWithin(60.Seconds()));
        Assert.Equal(ContainerStage.Terminated, Assert.Single(Pods(cluster)).Standing!.Status.Containers[0].Stage);
    }

    [Theory]
    [InlineData("drain"), InlineData("loss"), InlineData("deletion")]
    public void A_task_that_has_ended_stays_so_when_its_node_goes(string how)
    {
        var cluster = Cluster.Of(3).For(5.Seconds()).Apply("Deployment/seed", Task("once", "1")).For(20.Seconds());
        var before = Assert.Single(Pods(cluster));
        var node = cluster.World.NodeOf(before.Standing!.Node)!.Index;

        _ = how == "drain" ? cluster.Drain(node) : cluster.LoseMachine(node);
        if (how == "deletion") cluster.For(15.Seconds()).DeleteNodes((node + 1) % 3, node);

        Assert.Equal(0, cluster.RunsWithin(120.Seconds()));
        var after = cluster.View().PodIndex.All.Single().Standing!;
        Assert.NotEqual(before.Standing.Node, after.Node);
        Assert.Equal(ContainerStage.Terminated, after.Status.Containers[0].Stage);
    }

    /// <summary>The simulator lets a command fail with 1, or kills it with 137.</summary>
    [Fact]
    public void A_task_that_failed_runs_again_after_a_drain_only_if_it_was_killed()
    {
        HashSet<(int Code, int Runs)> seen = [];
        for (var seed = 1UL; seed <= 6; seed++)
        {
            var cluster = Cluster.Of(2).Seed(seed).For(5.Seconds()).Apply("Deployment/seed", Task("fail", "1")).For(10.Seconds());
            var ended = Assert.Single(Pods(cluster)).Standing!;
            cluster.Drain(cluster.World.NodeOf(ended.Node)!.Index);
            seen.Add((ended.Status.Containers[0].ExitCode, cluster.RunsWithin(20.Seconds())));
        }
        Assert.True(seen.SetEquals([(1, 0), (137, 1)]), string.Join(' ', seen));
    }

    [Fact]
    public void A_task_runs_again_when_an_earlier_version_returns()
    {
        var cluster = Cluster.Of(1).For(5.Seconds());
        foreach (var version in (string[])["1", "2", "1"])
            Assert.Equal(1, cluster.Apply("Deployment/seed", Task("once", version)).RunsWithin(20.Seconds()));
    }

    [Fact]
    public void Restarts_end_at_their_limit()
    {
        var spec = Spec("fail", $$""" {{Remains}},"gossip.dev/restart-limit":"2" """, container: """ "restartPolicy":"OnFailure", """);
        var cluster = Cluster.Of(1).For(5.Seconds()).Apply("Deployment/web", spec).For(300.Seconds());
        Assert.True(Assert.Single(Pods(cluster)).Standing!.Status.Containers is [{ Stage: ContainerStage.Terminated, Restarts: 2 }]);
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL)]
    public void Claims_that_one_pod_needs_together_land_on_one_node_whoever_starts_first(ulong seed)
    {
        static string Volume(string claim) => $$"""{"name":"{{claim}}","persistentVolumeClaim":{"claimName":"{{claim}}"} }""";
        var cluster = Cluster.Of(5).Seed(seed).For(5.Seconds());
        // They wait for a Job, so both start in the same moment.
        string Reader(string own, string other) =>
            Spec("serve", $$""" "gossip.dev/with-claims":"{{other}}","gossip.dev/after-jobs":"first" """, volumes: Volume(own));
        foreach (var claim in new[] { "a", "b" }) cluster.Apply($"PersistentVolumeClaim/{claim}", """{"accessModes":["ReadWriteOnce"]}""");
        cluster.Apply("Deployment/a", Reader("a", "b")).Apply("Deployment/b", Reader("b", "a")).For(5.Seconds());
        cluster.Apply("Job/first", Workloads.Job("once", "\"completions\":1")).For(60.Seconds());
        cluster.Apply("Deployment/both", Spec("serve", "", volumes: $"{Volume("a")},{Volume("b")}")).For(30.Seconds());

        Assert.Equal(3, cluster.Launches().Count());
        Assert.Single(cluster.Launches().Select(pod => pod.NodeName).Distinct());
    }
}
