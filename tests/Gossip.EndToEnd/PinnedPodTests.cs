using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

[SystemTest]
public sealed class PinnedPodTests
{
    const string Warning = "pod default/db-0 has a volume on node node-1 and cannot move";

    const string Set = """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          selector: {matchLabels: {app: db}}
          volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}}]
          template:
            metadata: {labels: {app: db}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers:
              - name: main
                command: [sleep, "1000"]
                readinessProbe: {exec: {command: ["true"]}, periodSeconds: 1}
                volumeMounts: [{name: data, mountPath: /data}]
        """;

    const string Dependent = """
        apiVersion: v1
        kind: Service
        metadata: {name: db}
        spec: {selector: {app: db}, ports: [{port: 5432}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}, annotations: {gossip.dev/depends-on: svc/db}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers: [{name: main, command: [sleep, "1000"]}]
        """;

    [Fact]
    public async Task A_drain_warns_before_it_evicts_a_pod_that_its_claim_ties_to_the_node()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(1);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("create -f -", Set);
        await LocalCluster.UntilAsync("the pod runs", async () => (await kubectl.OkAsync("get pods")).Contains("Running"));

        // kubectl drain begins with this cordon.
        Assert.Contains(Warning, (await kubectl.RunAsync("cordon node-1")).Error);
        Assert.Contains("Running", await kubectl.OkAsync("get pods"));
        Assert.DoesNotContain(Warning, (await kubectl.RunAsync("uncordon node-1")).Error);

        var drain = await GossipProgram.RunAsync("drain", "node-1", "--server", cluster[0].Api.BaseAddress!.ToString());
        Assert.Equal(1, drain.ExitCode);
        Assert.Contains("its volumes are on this node", drain.Error);
        Assert.Contains("Running", await kubectl.OkAsync("get pods"));
        drain = await GossipProgram.RunAsync("drain", "node-1", "--stop-first", "--server", cluster[0].Api.BaseAddress!.ToString());
        Assert.True(drain.ExitCode == 0, drain.Error);
        Assert.Contains(Warning, drain.Error);

        await kubectl.OkAsync("uncordon node-1");
        await LocalCluster.UntilAsync("the pod runs again", async () => (await kubectl.OkAsync("get pods")).Contains("Running"));
        Assert.Contains(Warning, (await kubectl.RunAsync("drain node-1")).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_drain_moves_a_pod_and_leaves_the_database_that_the_pod_depends_on(bool isAsleep)
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(2);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("cordon node-2");
        await kubectl.OkAsync("create -f -", $"{Set}\n---\n{Dependent}");
        await kubectl.OkAsync("rollout status deployment/web --timeout=60s");
        await kubectl.OkAsync("uncordon node-2");
        if (isAsleep)
        {
            await kubectl.OkAsync("annotate statefulset db gossip.dev/idle-timeout=5s");
            await LocalCluster.UntilAsync("the database sleeps", async () => !(await kubectl.OkAsync("get pods")).Contains("db-0"));
        }

        var drain = await GossipProgram.RunAsync("drain", "node-1", "--timeout", "60s", "--server", $"{cluster[0].Api.BaseAddress}");

        Assert.True(drain.ExitCode == 1, drain.Output + drain.Error);
        Assert.Contains("its volumes are on this node", drain.Error);
        Assert.Contains("depends on it, and moves first", drain.Output + drain.Error);
        Assert.Matches("1/1 +Running .* node-2", await kubectl.OkAsync("get pods -l app=web -o wide"));
    }
}
