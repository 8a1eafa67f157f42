using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>Every kind that runs pods, under plain kubectl. They share a cluster and go on at the same time.</summary>
[SystemTest]
public sealed class WorkloadsTests : IAsyncDisposable
{
    LocalCluster cluster = null!;
    Kubectl kubectl = null!, other = null!;

    public async ValueTask DisposeAsync()
    {
        kubectl?.Dispose();
        other?.Dispose();
        if (cluster is not null) await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_kind_does_what_it_is_for()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        cluster = await LocalCluster.StartAsync(3);
        (kubectl, other) = (new Kubectl(cluster[0].Api.BaseAddress!), new Kubectl(cluster[2].Api.BaseAddress!));
        await Task.WhenAll(ScheduleAsync(), DaemonsAsync(), StatefulAsync(), JobsAsync(), AutoscaleAsync());
    }

    /// <summary>What the repository shows of each kind.</summary>
    [Fact]
    public async Task The_examples_run()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        cluster = await LocalCluster.StartAsync(2);
        (kubectl, other) = (new Kubectl(cluster[0].Api.BaseAddress!), new Kubectl(cluster[1].Api.BaseAddress!));
        foreach (var file in (string[])["on-every-machine", "every-night", "always-three", "with-a-disk", "hundred-parts"])
            await ApplyAsync(File.ReadAllText(Examples.Path($"{file}.yaml")));
        var photos = Directory.CreateDirectory(Path.Combine(cluster.Folder, "photos"));
        File.WriteAllText(Path.Combine(photos.FullName, "sea.jpg"), "");
        await ApplyAsync(File.ReadAllText(Examples.Path("given-disk.yaml"))
            .Replace("/tmp/photos", photos.FullName, StringComparison.Ordinal));
        await other.OkAsync("create job now --from=cronjob/tidy");
        foreach (var rollout in (string[])["ds/heartbeat", "deploy/greeter", "sts/notes", "deploy/album"])
            await other.OkAsync($"rollout status {rollout} --timeout=50s");

        // A hundred pods need so much processor time that one deadline for all would measure the machine's load.
        for (var parts = 10; parts <= 100; parts += 10)
            await LocalCluster.UntilAsync($"{parts} parts are done", async () =>
                (int?)(await cluster[1].GetAsync("apis/batch/v1/namespaces/default/jobs/parts"))["status"]?["succeeded"] >= parts);
        await other.OkAsync("wait job/now job/parts --for=condition=Complete --timeout=50s");
        Assert.Equal("Bound/photos", await other.OkAsync("get pvc photos -o jsonpath={.status.phase}/{.spec.volumeName}"));
        Assert.Equal("Bound", await other.OkAsync("get pv photos -o jsonpath={.status.phase}"));

        // The example lists its folder again every minute.
        await LocalCluster.UntilAsync("it sees the given files", async () =>
            (await other.OkAsync("logs deploy/album")).TrimEnd().Split('\n').All(line => line == "sea.jpg"));
    }

    async Task DaemonsAsync()
    {
        await ApplyAsync(Workload("apps/v1", "DaemonSet", "logs", "sleep 1000", ""));
        await other.OkAsync("rollout status ds/logs --timeout=50s");
        await cluster.JoinAsync("late");
        await other.OkAsync("wait ds/logs --for=jsonpath={.status.numberReady}=4 --timeout=50s");

        await kubectl.OkAsync("set env ds/logs LEVEL=debug");
        await kubectl.OkAsync("rollout status ds/logs --timeout=50s");
        Assert.Equal(["1", "2"], Numbers(await other.OkAsync("rollout history ds/logs")));
        await other.OkAsync("rollout undo ds/logs");
        await other.OkAsync("rollout status ds/logs --timeout=50s");
        Assert.Equal("", await kubectl.OkAsync("get ds logs -o jsonpath={.spec.template.spec.containers[0].env}"));
        Assert.Equal("4/4", await other.OkAsync("get ds logs -o jsonpath={.status.numberReady}/{.status.updatedNumberScheduled}"));
    }

    async Task StatefulAsync()
    {
        await ApplyAsync(Workload(
            "apps/v1", "StatefulSet", "db", "cd $GOSSIP_ROOT/data && echo $HOSTNAME >> starts && cat starts && exec sleep 1000",
            "replicas: 2, serviceName: db, volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}],",
            "volumeMounts: [{name: data, mountPath: /data}]"));
        await other.OkAsync("rollout status sts/db --timeout=50s");
        var places = await other.OkAsync("get pods -l app=db -o custom-columns=:metadata.name,:spec.nodeName --no-headers");
        await other.OkAsync("rollout restart sts/db");
        await other.OkAsync("rollout status sts/db --timeout=50s");
        Assert.Equal(places, await other.OkAsync("get pods -l app=db -o custom-columns=:metadata.name,:spec.nodeName --no-headers"));
        await LocalCluster.UntilAsync("it has found what it wrote before", async () => await other.OkAsync("logs db-1") == "db-1\ndb-1\n");
        Assert.Equal(["1", "2"], Numbers(await other.OkAsync("rollout history sts/db")));
    }

    async Task JobsAsync()
    {
        await ApplyAsync(Workload(
            "batch/v1", "Job", "parts", "echo part $JOB_COMPLETION_INDEX", "completions: 6, parallelism: 3, completionMode: Indexed,"));
        await ApplyAsync(Workload("batch/v1", "Job", "vain", "echo no use; exit 3", "backoffLimit: 1,"));
        await kubectl.OkAsync("apply -f -", Workload("batch/v1", "Job", "brief", "true", "ttlSecondsAfterFinished: 1,"));
        await other.OkAsync("wait job/parts --for=condition=Complete --timeout=50s");
        Assert.Equal("6", await other.OkAsync("get job parts -o jsonpath={.status.succeeded}"));
        Assert.Equal(
            Enumerable.Range(0, 6).Select(part => $"part {part}"),
            (await other.OkAsync("logs -l app=parts")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));
        await other.OkAsync("wait job/vain --for=condition=Failed --timeout=50s");
        Assert.Equal("BackoffLimitExceeded", await other.OkAsync("get job vain -o jsonpath={.status.conditions[0].reason}"));
        await LocalCluster.UntilAsync("what its pods' own nodes tell has come, too", async () =>
            await other.OkAsync("get job vain -o jsonpath={.status.failed}") == "2");
        Assert.Equal("no use\n", await other.OkAsync("logs job/vain"));
        await other.OkAsync("wait job/brief --for=delete --timeout=50s");
    }

    async Task ScheduleAsync()
    {
        await ApplyAsync("""
            apiVersion: batch/v1
            kind: CronJob
            metadata: {name: backup}
            spec:
              schedule: "@yearly"
              jobTemplate: {spec: {template: {spec: {
                runtimeClassName: process, restartPolicy: Never, containers: [{name: c, command: ["true"]}]}}}}
            """);
        await other.OkAsync("create job now --from=cronjob/backup"); // ticks are the simulator's: a minute is long
        await other.OkAsync("wait job/now --for=condition=Complete --timeout=50s");
    }

    async Task AutoscaleAsync()
    {
        await ApplyAsync(Workload("apps/v1", "Deployment", "grows", "sleep 1000", "replicas: 1,"));
        const string Scaler = """
            apiVersion: autoscaling/v2
            kind: HorizontalPodAutoscaler
            metadata: {name: grows}
            spec:
              scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: grows}
              maxReplicas: 3
              behavior: {scaleDown: {stabilizationWindowSeconds: 0}}
              metrics: [{type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 4Ki}}}]
            """;
        await ApplyAsync(Scaler);
        await other.OkAsync("wait deploy/grows --for=jsonpath={.status.readyReplicas}=3 --timeout=50s");
        await ApplyAsync(Scaler.Replace("4Ki", "4Gi", StringComparison.Ordinal));
        await other.OkAsync("wait deploy/grows --for=jsonpath={.status.replicas}=1 --timeout=50s");
    }

    /// <summary>By one node, and until another has heard of it.</summary>
    async Task ApplyAsync(string manifest)
    {
        await kubectl.OkAsync("apply -f -", manifest);
        await LocalCluster.UntilAsync("another node has it", async () => (await other.RunAsync("get -f -", manifest)).Code == 0);
    }

    static string Workload(string version, string kind, string name, string script, string spec, string container = "")
    {
        var isJob = kind == "Job";
        return $$"""
            apiVersion: {{version}}
            kind: {{kind}}
            metadata: { name: {{name}} }
            spec: {
              {{spec}}
              {{(isJob ? "" : $"selector: {{ matchLabels: {{ app: {name} }} }},")}}
              template: {
                metadata: { labels: { app: {{name}} } },
                spec: {
                  runtimeClassName: process, terminationGracePeriodSeconds: 1, {{(isJob ? "restartPolicy: Never," : "")}}
                  containers: [ { name: main, command: [sh, -c, "{{script}}"], {{container}} } ] } } }
            """;
    }

    /// <summary>Of the revisions that kubectl prints.</summary>
    static IEnumerable<string> Numbers(string history) =>
        history.Split('\n').Select(line => line.Split(' ')[0]).Where(word => word.Length > 0 && char.IsDigit(word[0]));
}
