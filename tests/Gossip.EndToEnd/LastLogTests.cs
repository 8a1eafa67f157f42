namespace Gossip.EndToEnd;

/// <summary>The log of a pod that is gone is the previous log of its replica.</summary>
[SystemTest]
public sealed class LastLogTests
{
    [Fact]
    public async Task A_log_outlives_a_rollback_and_the_machine_that_was_drained()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var file = Path.Combine(cluster.Folder, "web.yaml");
        var asked = cluster[0];
        await File.WriteAllTextAsync(file, Web("trap 'echo bye; exit' TERM; echo good; while :; do sleep 0.1; done"));
        await OkAsync("apply", "-f", file, "--wait");
        Assert.Contains("has restarted", (await RunAsync("logs", "web", "--previous")).Error, StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, Web("echo the cause; exit 1"));
        await OkAsync("apply", "-f", file);
        await LocalCluster.UntilAsync("the failed version is gone, and has left its log", async () =>
            (await PodsAsync()).Count == 1 && (await RunAsync("logs", "web", "--previous", "--no-prefix")).Output == "the cause\n");
        Assert.Equal("good\n", await OkAsync("logs", "web", "--no-prefix"));

        var name = (string)(await PodsAsync())[0]!["spec"]!["nodeName"]!;
        var home = cluster.Nodes.Single(node => node.Setup.Name == name);
        asked = cluster.Nodes.Single(node => node != home);
        await OkAsync("drain", name, "--stop-first");
        await home.KillAsync();
        var pod = (string)(await PodsAsync())[0]!["metadata"]!["name"]!;
        Assert.Equal("good\nbye\n", await OkAsync("logs", pod, "--previous"));

        async Task<System.Text.Json.Nodes.JsonArray> PodsAsync() =>
            (await asked.GetAsync("api/v1/namespaces/default/pods"))["items"]!.AsArray();

        Task<GossipOutcome> RunAsync(params string[] words) => GossipProgram.RunAsync([.. words, "--server", $"{asked.Api.BaseAddress}"]);

        async Task<string> OkAsync(params string[] words)
        {
            var ran = await RunAsync(words);
            Assert.True(ran.ExitCode == 0, ran.Error);
            return ran.Output;
        }
    }

    static string Web(string script) => $$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web, annotations: {gossip.dev/auto-rollback: "true"} }
        spec:
          progressDeadlineSeconds: 6
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web} }
            spec:
              runtimeClassName: process
              containers: [{name: main, command: [sh, -c, "{{script}}"]}]
        """;
}
