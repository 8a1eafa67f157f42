using System.Text.Json.Nodes;

namespace Gossip.EndToEnd;

/// <summary>An application's life with the CLI and a real node.</summary>
[SystemTest]
public sealed class ApplicationTests
{
    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {runtimeClassName: process, containers: [{name: main, command: [sleep, "1000"]}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: web}, ports: [{port: 80}]}
        """;

    const string Extras = """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data: {color: red}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
        """;

    const string Migration = """
        apiVersion: batch/v1
        kind: Job
        metadata: {name: migrate}
        spec:
          backoffLimit: 0
          template: {spec: {runtimeClassName: process, restartPolicy: Never, containers: [{name: main, command: [sh, -c, exit 0]}]}}
        """;

    [Fact]
    public async Task An_application_is_applied_changed_and_deleted()
    {
        await using var cluster = await LocalCluster.StartAsync(1);

        var first = await RunAsync(cluster, [Web, Extras, Migration], "apply", "--wait");
        Assert.Contains("Deployment/shop/web: 1 of 1 pods ready", first.Error);
        Assert.Contains("Job/shop/migrate: completed", first.Error);
        var second = await RunAsync(cluster, [Web, Extras, Migration], "apply", "--json");
        Assert.All(JsonNode.Parse(second.Output)!.AsArray(), line => Assert.EndsWith(" unchanged", (string?)line));

        string[] changed = [Web.Replace("1000", "2000"), Migration.Replace("exit 0", "exit 00")];
        var plan = await RunAsync(cluster, changed, "plan");
        Assert.Contains("replace Deployment shop/web", plan.Output);
        Assert.Contains("recreate Job shop/migrate\ndelete ConfigMap shop/settings\nkeep PersistentVolumeClaim shop/data", plan.Output);
        Assert.Equal(
            [
                "Deployment/shop/web replaced", "Service/shop/web unchanged", "Job/shop/migrate recreated",
                "ConfigMap/shop/settings deleted", "PersistentVolumeClaim/shop/data kept",
            ],
            (await RunAsync(cluster, changed, "apply", "--wait")).Output.TrimEnd().Split('\n'));
        var pods = (await cluster[0].GetAsync("api/v1/namespaces/shop/pods?labelSelector=app"))["items"]!.AsArray();
        Assert.Contains("2000", Assert.Single(pods, pod => pod!["metadata"]!["deletionTimestamp"] is null)!["spec"]!.ToJsonString());

        Assert.Contains("PersistentVolumeClaim/shop/data kept", (await RunAsync(cluster, changed, "delete")).Output);
        Assert.Contains("Deployment/shop/web created", (await RunAsync(cluster, [Web, Extras], "apply")).Output);
        Assert.Contains("PersistentVolumeClaim/shop/data deleted", (await RunAsync(cluster, [Web], "delete", "--volumes")).Output);
        Assert.Contains("nothing from these files", (await RunAsync(cluster, [Web], "delete")).Error);
    }

    [Fact]
    public async Task A_renamed_workload_starts_after_the_old_one_has_let_go_of_its_volume()
    {
        static string Writer(string name) => Web.Replace("web", name).Replace("containers: [{name: main, command: [sleep, \"1000\"]}]", """
            terminationGracePeriodSeconds: 2, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
                  containers: [{name: main, command: [sh, -c, "trap '' TERM; sleep 1000"]}]
            """);
        await using var cluster = await LocalCluster.StartAsync(1);
        await RunAsync(cluster, [Extras, Writer("old")], "apply", "--wait");

        var renamed = await RunAsync(cluster, [Extras, Writer("new")], "apply");

        Assert.StartsWith("Deployment/shop/old deleted", renamed.Output);
        Assert.Empty((await cluster[0].GetAsync("api/v1/namespaces/shop/pods?labelSelector=app%3Dold"))["items"]!.AsArray());
    }

    [Fact]
    public async Task Waiting_ends_with_the_reason()
    {
        await using var cluster = await LocalCluster.StartAsync(1);

        var failed = await TryAsync(cluster, [Migration.Replace("exit 0", "exit 3")], "apply", "--wait");
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("the application has failed", failed.Error);

        var late = await TryAsync(cluster, [Web.Replace("name: main", "name: main, resources: {requests: {cpu: 9000}}")],
            "apply", "--wait", "--timeout", "1s");
        Assert.Equal(1, late.ExitCode);
        Assert.Matches("not ready after 1 s.*\n.*Deployment/shop/web: 0 of 1 pods ready; web-.*pending: .*cpu", late.Error);
    }

    [Fact]
    public async Task Converting_fails_if_the_named_node_does_not_respond()
    {
        using var folder = new TemporaryFolder();
        var unit = Path.Combine(folder.Path, "idle.service");
        await File.WriteAllTextAsync(unit, "[Service]\nExecStart=/bin/sleep 1000\n");
        await using var cluster = await LocalCluster.StartAsync(1);

        var converted = await GossipProgram.RunAsync("convert", "-f", unit, "--server", cluster[0].Api.BaseAddress!.ToString());
        var unreachable = await GossipProgram.RunAsync("convert", "-f", unit, "--server", "http://127.0.0.1:1");

        Assert.Contains("runtimeClassName: process", converted.Output);
        Assert.Equal((1, ""), (unreachable.ExitCode, unreachable.Output));
    }

    [Fact]
    public async Task A_component_that_no_administrator_approved_creates_a_role_only_with_the_flag()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var (component, workload) = (Path.Combine(cluster.Folder, "component.yaml"), Path.Combine(cluster.Folder, "score.yaml"));
        await File.WriteAllTextAsync(component, """
            apiVersion: gossip.dev/v1
            kind: Component
            metadata: {name: thing}
            spec: {objects: [{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: '${instance.name}'}}]}
            """);
        await File.WriteAllTextAsync(workload, """
            apiVersion: score.dev/v1b1
            metadata: {name: web}
            containers: {main: {image: "shop:1"}}
            resources: {r: {type: thing}}
            """);
        Task<GossipOutcome> CallAsync(string verb, string file, params string[] flags) =>
            GossipProgram.RunAsync([verb, "-f", file, "-n", "shop", "-s", cluster[0].Api.BaseAddress!.ToString(), .. flags]);
        Assert.Equal(0, (await CallAsync("apply", component, "--unchecked-components")).ExitCode); // stores no approval, as 0.2.0

        foreach (var verb in (string[])["convert", "plan", "apply", "delete"])
        {
            Assert.Contains("which the role edit cannot", (await CallAsync(verb, workload)).Error);
            Assert.Contains("Role", (await CallAsync(verb, workload, "--unchecked-components")).Output);
        }
    }

    static async Task<GossipOutcome> RunAsync(LocalCluster cluster, string[] documents, params string[] words)
    {
        var outcome = await TryAsync(cluster, documents, words);
        Assert.True(outcome.ExitCode == 0, outcome.Error);
        return outcome;
    }

    static async Task<GossipOutcome> TryAsync(LocalCluster cluster, string[] documents, params string[] words)
    {
        var file = Path.Combine(cluster.Folder, "shop.yaml");
        await File.WriteAllTextAsync(file, string.Join("\n---\n", documents));
        return await GossipProgram.RunAsync(
            [.. words, "-f", file, "-n", "shop", "--name", "shop", "-s", cluster[0].Api.BaseAddress!.ToString()]);
    }
}
