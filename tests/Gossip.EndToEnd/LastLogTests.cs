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

    [Fact]
    public async Task A_migration_that_was_restored_runs_in_its_next_version_whose_log_outlives_a_rollback()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var file = Path.Combine(cluster.Folder, "migrate.service");
        const string Job = "apis/batch/v1/namespaces/default/jobs/migrate";
        await ApplyAsync("echo good", "Complete");
        const string Mark = """{"metadata": {"annotations": {"gossip.dev/finished": "Complete"}}}""";
        using var marked = await cluster[0].Api.PatchAsync(Job, new StringContent(Mark, null, "application/merge-patch+json"));
        marked.EnsureSuccessStatusCode();

        await ApplyAsync("echo the cause; exit 1", "Failed");
        await OkAsync("rollback", "migrate");
        await UntilJobIsAsync("Complete");

        Assert.Equal("good\n", await OkAsync("logs", "migrate", "--no-prefix"));
        Assert.StartsWith("the cause\n", await OkAsync("logs", "migrate", "--previous", "--no-prefix"), StringComparison.Ordinal);

        async Task ApplyAsync(string script, string end)
        {
            await File.WriteAllTextAsync(file, $"[Service]\nType=oneshot\nExecStart=/bin/sh -c '{script}'\n");
            await OkAsync("apply", "-f", file);
            await UntilJobIsAsync(end);
        }

        Task UntilJobIsAsync(string end) => LocalCluster.UntilAsync($"the Job is {end}", async () =>
            (await cluster[0].GetAsync(Job))["status"]?["conditions"]?.AsArray().Any(one => (string?)one!["type"] == end) == true);

        async Task<string> OkAsync(params string[] words)
        {
            var ran = await GossipProgram.RunAsync([.. words, "--server", $"{cluster[0].Api.BaseAddress}"]);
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
