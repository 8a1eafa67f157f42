namespace Gossip.Kubernetes.Tests.Api;

public class WorkloadApiTests
{
    const string Sets = "/apis/apps/v1/namespaces/default/daemonsets";

    static string Daemons(string image) => """
        {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent"},
         "spec": {"selector": {"matchLabels": {"a": "b"}}, "minReadySeconds": 1,
          "updateStrategy": {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}},
          "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "main", "image": "IMAGE"}]}}}}
        """.Replace("IMAGE", image, StringComparison.Ordinal);

    [SystemTest]
    [Fact]
    public async Task A_daemon_with_a_surge_leaves_no_node_without_a_ready_pod()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        await cluster.SendAsync(0, HttpMethod.Post, Sets, Daemons("one"));
        await cluster.UntilAsync("it is whole", views => views[0].Objects.Any(held => held.Rollout is { IsWhole: true }));
        await cluster.UntilSettledAsync();
        await cluster.SendAsync(0, HttpMethod.Put, $"{Sets}/agent", Daemons("two"));
        await cluster.UntilAsync("all are new", views =>
        {
            foreach (var view in views) Assert.Contains(view.Pods, pod => pod.Standing?.Node == view.Self && pod.Ready && !pod.Deleting);
            Assert.InRange(views[0].Pods.Count(pod => !pod.Deleting), 2, 3);
            return views[0].Pods.All(pod => pod.Template.Containers[0].Image == "two");
        });
    }

    [SystemTest]
    [Fact]
    public async Task Who_expects_a_pod_to_be_adopted_is_told_that_it_is_not()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var served = await ServedCluster.StartAsync();
        await served.Kubectl!.OkAsync("run stray --image=one --labels=a=b");
        Assert.Contains("stray matches", (await served.Kubectl.RunAsync("create -f -", Daemons("one"))).Error, StringComparison.Ordinal);
    }
}
