using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.Workloads;

namespace Gossip.Simulation.Tests;

/// <summary>Quotas and LimitRanges hold where pods are derived.</summary>
public class QuotaTests
{
    const string Quota = "ResourceQuota/q", Web = "Deployment/web";

    static Cluster WithQuota(string spec, ulong seed = 1) => Cluster.Of(3).Seed(seed).For(5.Seconds()).Apply(Quota, spec).For(1.Seconds());

    static Action<Core.Ports.PodLaunch[]> AtMost(int pods) => running => Assert.InRange(running.Length, 0, pods);

    [Theory]
    [InlineData("Deployment/web", "\"replicas\":6"), InlineData("DaemonSet/agent", "\"minReadySeconds\":0")]
    [InlineData("StatefulSet/db", "\"replicas\":3")]
    public void No_more_pods_run_than_fit_and_the_rest_start_when_the_quota_is_raised(string name, string more)
    {
        var cluster = WithQuota("""{"hard":{"cpu":"25m"}}""").Apply(name, Spec(more)).Watch(8.Seconds(), AtMost(2));
        Assert.Equal(2, cluster.RunningNow.Count());
        Assert.Contains(cluster.View().Events, seen => seen.About == NameOf(name) && seen.Reason == "FailedCreate"
            && seen.Message.EndsWith("is forbidden: exceeded quota: q, requested: cpu=10m, used: cpu=20m, limited: cpu=25m"));
        cluster.Apply(Quota, """{"hard":{"cpu":"30m"}}""").Watch(8.Seconds(), AtMost(3));
        Assert.Equal(3, cluster.RunningNow.Count());
    }

    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Two_jobs_and_a_rollout_share_a_quota_and_all_finish(ulong seed)
    {
        var cluster = WithQuota("""{"hard":{"pods":4}}""", seed).SlowToStop(1, 2.Seconds())
            .Apply(Web, Spec("\"replicas\":3")).For(3.Seconds())
            .Apply("Job/a", Job("once", "\"completions\":3,\"parallelism\":3")).Apply("Job/b", Job("once", "\"parallelism\":2"))
            .Apply(Web, Spec("\"strategy\":{\"rollingUpdate\":{\"maxSurge\":3}}", "\"args\":[\"2\"]"));
        cluster.Watch(60.Seconds(), AtMost(4)).ExpectJobsDone().ExpectRolledOut();
    }

    [Fact]
    public void Pods_that_run_stay_when_the_quota_is_lowered_and_are_replaced_when_their_node_dies()
    {
        var cluster = WithQuota("""{"hard":{"pods":3}}""").Apply(Web, Spec("\"replicas\":3")).For(5.Seconds());
        Assert.Equal(3, cluster.Apply(Quota, """{"hard":{"pods":1}}""").RunsWithin(5.Seconds()));
        Assert.Equal(3, cluster.LoseMachine(2).For(25.Seconds()).RunningNow.Count());
        cluster.World.Nodes[0].Ask(new DeleteObject(new ObjectName("Pod", "default", cluster.RunningNow.First()), null), _ => { });
        Assert.Equal(2, cluster.For(10.Seconds()).RunningNow.Count());
    }

    [Fact]
    public void The_pods_that_a_host_app_starts_get_defaults_and_wait_for_the_quota()
    {
        var cluster = WithQuota("""{"hard":{"limits.cpu":"30m"}}""")
            .Apply("LimitRange/l", """{"limits":[{"type":"Container","default":{"cpu":"20m"} }]}""").For(1.Seconds());
        foreach (var name in (string[])["a", "b"])
            cluster.Send<ObjectStored>(0, new CreateObject(new ObjectName("Pod", "default", name), "v1",
            [
                new("metadata.labels", """{"gossip.dev/kind":"build"}"""u8.ToArray()),
                new("spec.containers", """[{"name":"main","image":"i"}]"""u8.ToArray()),
                new("spec.runtimeClassName", "\"process\""u8.ToArray()),
            ]));

        Assert.Single(cluster.Watch(5.Seconds(), AtMost(1)).RunningNow);
        Assert.Single(cluster.View().Pods, pod => pod.PendingBecause.Contains("exceeded quota", StringComparison.Ordinal));
        Assert.Equal(2, cluster.Apply(Quota, """{"hard":{"limits.cpu":"40m"}}""").For(5.Seconds()).RunningNow.Count());
    }

    [Fact]
    public void A_quota_with_a_scope_counts_only_the_pods_in_it()
    {
        var cluster = WithQuota("""{"hard":{"pods":1},"scopes":["BestEffort"]}""").Apply(Web, Spec("\"replicas\":2"))
            .Apply("Deployment/spare", Spec("\"replicas\":2", "\"args\":[]")).For(5.Seconds());
        Assert.Equal(["spare", "web", "web"], cluster.RunningNow.Select(name => name.Split('-')[0]).Order());
    }

    [Fact]
    public void A_pod_gets_the_defaults_of_its_time_and_keeps_them()
    {
        static string Range(int cpu) => $$"""{"limits":[{"type":"Container","default":{"cpu":"{{cpu}}m"} }]}""";
        var cluster = WithQuota("""{"hard":{"limits.cpu":"1"}}""").Apply(Web, Spec("\"replicas\":1", "\"args\":[]")).For(3.Seconds());
        Assert.EndsWith("failed quota: q: must specify limits.cpu for: main", cluster.View().Pods.Single().PendingBecause);
        cluster.Apply("LimitRange/l", Range(20)).For(3.Seconds()).Apply("LimitRange/l", Range(30)).Apply(Web, """{"replicas":2}""");
        Assert.Equal(2, cluster.For(1.Seconds()).Stop(0).Restart(0).RunsWithin(10.Seconds()));
        Assert.Equal([20, 30], cluster.Launches().Select(pod => pod.Template.Containers[0].Limits.Cpu.Value).Order());
        Assert.Equal([20, 30], cluster.View().Pods.Select(pod => pod.Template.Requests.Cpu.Value));
    }

    [Fact]
    public void A_stateful_set_makes_no_claim_beyond_the_quota()
    {
        var cluster = WithQuota("""{"hard":{"persistentvolumeclaims":2}}""").Apply("StatefulSet/db", Spec(
            """ "replicas":3,"volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{}}] """,
            pod: """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """)).For(10.Seconds());
        Assert.Equal(["db-0", "db-1"], cluster.RunningNow.Order());
    }
}
