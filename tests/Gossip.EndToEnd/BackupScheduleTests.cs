using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd;

[SystemTest]
public sealed class BackupScheduleTests
{
    [Fact]
    public async Task Another_node_goes_on_with_the_schedule_and_a_failure_is_a_problem_until_a_backup_succeeds()
    {
        Assert.SkipWhen(BackupTools.Obstacle is not null, BackupTools.Obstacle ?? "");
        await using var cluster = await LocalCluster.StartAsync(2);
        var (directory, password) = (Path.Combine(cluster.Folder, "backups"), Path.Combine(cluster.Folder, "password"));
        await GossipProgram.MakeKeyAsync(password);
        var node = cluster[0];
        await RunAsync("--schedule", "@every 1s", "--repository", directory, "--password-file", password, "--keep-last", "1");

        var runner = "";
        await LocalCluster.UntilAsync("a backup runs", async () => (runner = await StatusAsync("node")).Length > 0);
        await cluster.Nodes.Single(one => one.Name == runner).KillAsync();
        node = cluster.Nodes.Single(one => one.Name != runner);
        var before = await StatusAsync("goodAt");
        await LocalCluster.UntilAsync("the other node completes one", async () => await StatusAsync("goodAt") != before);

        Assert.Null(JsonNode.Parse(await RunAsync("--schedule", "off", "--json"))!["next"]);
        await LocalCluster.UntilAsync("none runs", async () => await StatusAsync("node") == "");
        Directory.Move(directory, $"{directory}.unmounted");
        var failed = await GossipProgram.RunAsync("backup", "--server", $"{node.Api.BaseAddress}");
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains($"has no repository in {directory}", failed.Error);
        await LocalCluster.UntilAsync("it is a problem", async () => await HasProblemAsync());
        Assert.Matches(
            @"\ngossip_backup_age_seconds \d+\n(.*\n)*gossip_backup_failures 1\n", await node.Api.GetStringAsync("metrics/state"));

        Directory.Move($"{directory}.unmounted", directory);
        var latest = JsonNode.Parse(await RunAsync("--json"))!["id"];
        var listed = Assert.Single(JsonNode.Parse(await RunAsync("list", "--json"))!.AsArray())!;
        Assert.Equal($"{latest} complete", $"{listed["id"]} {listed["status"]}");
        await LocalCluster.UntilAsync("the problem ends", async () => !await HasProblemAsync());

        // restic hangs while it reads a pipe that gets no data.
        var pipe = $"{directory}/index/{new string('0', 64)}";
        using (var mkfifo = TestProcess.Start("mkfifo", [pipe])) await mkfifo.WaitForExitAsync();
        await RunAsync("--schedule", "@every 1s");
        await using var writer = await Task.Run(() => File.OpenWrite(pipe)).WaitAsync(TimeSpan.FromMinutes(2));
        await RunAsync("--schedule", "off");
        await LocalCluster.UntilAsync("the backup is stopped", async () => await StatusAsync("node") == "");
        Assert.Equal("0", await StatusAsync("failures"));

        async Task<bool> HasProblemAsync()
        {
            using var stream = new StreamReader(await node.Api.GetStreamAsync("gossip/v1/dashboard/stream"));
            while (true)
                if (JsonNode.Parse((await stream.ReadLineAsync())!)!["problems"] is { } problems)
                    return problems["items"]!.AsArray().Any(problem => $"{problem!["kind"]}" == "backup");
        }

        async Task<string> StatusAsync(string key) =>
            $"{(await node.GetAsync("api/v1/namespaces/kube-system/configmaps/gossip-backup-status"))["data"]![key]}";

        async Task<string> RunAsync(params string[] arguments)
        {
            var run = await GossipProgram.RunAsync(["backup", .. arguments, "--server", $"{node.Api.BaseAddress}"]);
            Assert.True(run.ExitCode == 0, run.Error);
            return run.Output;
        }
    }
}
