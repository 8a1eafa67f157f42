using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Doctor;

namespace Gossip.Cli.Tests.Verbs;

public sealed class RebalanceVerbTests
{
    const string Setting = "api/v1/namespaces/kube-system/configmaps/gossip-rebalance";

    [Fact]
    public async Task The_setting_changes_and_takes_only_known_words()
    {
        await using var node = await ServedNode.StartAsync();
        foreach (var (word, pods) in ((string, string)[])[("all", "all"), ("none", "replicas")])
        {
            Assert.Equal(0, (await node.RunAsync("rebalance", "--set", word)).ExitCode);
            var report = JsonNode.Parse((await node.RunAsync("rebalance", "--dry-run", "--json")).Output);
            Assert.Equal((word, pods), (report.Text("setting"), report.Text("pods")));
        }

        Assert.Equal(2, (await node.RunAsync("rebalance", "--set", "some")).ExitCode);
        Assert.Equal(2, (await node.RunAsync("rebalance", "--set", "all", "--dry-run")).ExitCode);
        var client = new MoveClient(node.Client);
        Assert.Contains("none, replicas, all", (await Assert.ThrowsAsync<CliFailure>(() => client.SetAsync("some", default))).Message);
        var patch = JsonNode.Parse("""{"data": {"pods": "some"}}""")!;
        await Assert.ThrowsAsync<CliFailure>(() => node.Client.PatchAsync(Setting, patch, default));
    }

    [Theory, InlineData(null, null, "none"), InlineData("all", null, "all"), InlineData(null, "replicas", "replicas")]
    public async Task A_restored_cluster_gets_its_own_setting_and_no_request(string? saved, string? chosen, string expected)
    {
        await using var source = await ServedNode.StartAsync();
        await using var target = await ServedNode.StartAsync();
        if (saved is not null) await source.RunAsync("rebalance", "--set", saved);
        await new MoveClient(source.Client).RequestAsync(["uid"], default);
        await new MoveClient(target.Client).SetDefaultAsync(default);
        if (chosen is not null) await target.RunAsync("rebalance", "--set", chosen);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, (await ClusterBackup.OfAsync(source.Client, default)).ToJson(keyring: null));

        var restore = await target.RunAsync("restore", "--from", file);
        File.Delete(file);

        Assert.True(restore.ExitCode == 0, restore.Error);
        Assert.Equal(expected, (await new MoveClient(target.Client).StatusAsync(default)).Setting);
        Assert.Null(await target.Client.FindAsync($"{Setting}-request", default));
    }

    [Fact]
    public async Task A_command_withdraws_only_its_own_request()
    {
        await using var node = await ServedNode.StartAsync();
        var first = new MoveClient(node.Client);
        var second = new MoveClient(node.Client);
        await first.RequestAsync(["a"], default);
        await second.RequestAsync(["b"], default);

        Assert.False(await first.RemoveRequestAsync(default));
        Assert.True(await second.RemoveRequestAsync(default));
    }

    [Fact]
    public async Task The_default_outlasts_a_dry_run_and_a_restore_into_a_cluster_with_pods()
    {
        await using var node = await ServedNode.StartAsync();
        var client = new MoveClient(node.Client);
        await client.SetDefaultAsync(default);
        await client.RemoveDefaultAsync(isDryRun: true, default);
        await node.Client.PostAsync("api/v1/namespaces/default/pods", JsonNode.Parse("""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
            """)!, default);
        await client.RemoveDefaultAsync(isDryRun: false, default);

        Assert.Equal("replicas", (await client.StatusAsync(default)).Setting);
    }

    [Fact]
    public async Task It_plans_again_while_pods_move_and_reports_those_that_stay()
    {
        var requests = 0;
        await using var node = await FakeNode.StartAsync(asked => new Answer(asked switch
        {
            { Method: "POST" } => $$"""{"metadata": {"uid": "{{++requests}}"} }""",
            { Path: "/gossip/v1/moves" } => """{"setting": "none", "colocated": [], "overloaded": []}""",
            { Path: "/gossip/v1/why/shop/b" } => """{"moveBlockedBecause": "its disruption budget allows no disruption"}""",
            { Path: "/gossip/v1/placements/shop" } => $$"""{"pods": [{{Pod("a", "n2")}}, {{Pod("b", "n1")}}]}""",
            _ => $$"""
                {"obstacle": null, "moves": [{"namespace": "shop", "name": "{{(requests == 0 ? "a" : "b")}}", "uid": "u", "from": "n1",
                  "slotName": "{{(requests == 0 ? "a" : "b")}}", "to": "n3", "why": "crowded", "stopsFirst": false}]}
                """,
        }));

        var run = await VerbRun.RunAsync(new HurriedTime(), null, ["rebalance", "--server", node.Url]);

        Assert.Equal((1, 2, "DELETE"), (run.ExitCode, requests, node.Asked[^1].Method));
        Assert.Contains("shop/a moved from n1 to n2", run.Output);
        Assert.Contains("shop/b stays on n1: its disruption budget allows no disruption", run.Output);
        Assert.Contains("1 of 2 pods moved", run.Error);

        static string Pod(string name, string on) => $$"""
            {"namespace": "shop", "name": "{{name}}", "node": "{{on}}", "ready": true, "requested": {"milliCpu": 0, "memory": 0},
              "slotName": "{{name}}", "move": null}
            """;
    }

    [Fact]
    public async Task With_nothing_to_move_it_says_what_a_wider_choice_would_move()
    {
        const string Move = """
            {"namespace": "shop", "name": "a", "slotName": "a", "uid": "u", "from": "n1", "to": "n3", "why": "", "stopsFirst": false}
            """;
        var plans = 0;
        await using var node = await FakeNode.StartAsync(asked => new Answer(asked.Path == "/gossip/v1/moves"
            ? """{"setting": "none", "colocated": [], "overloaded": []}"""
            : $$"""{"obstacle": null, "moves": [{{(plans++ == 0 ? "" : Move)}}]}"""));
        Assert.Contains("with '--pods all', shop/a", (await VerbRun.RunAsync(null, "rebalance", "--dry-run", "--server", node.Url)).Error);
    }

    [Theory]
    [InlineData("planned", "n1", true, "stayed", "planned"), InlineData("moving", "n1", true, "stayed", "failed")]
    [InlineData("stayed", "n1", true, "moving", "moving"), InlineData("moving", "n2", false, "moved", "moving")]
    public void A_move_follows_its_pod(string before, string node, bool isReady, string shown, string after)
    {
        var pod = new PlacementInfo("shop", "a", node, isReady, new(0, 0), new(shown, "n1", "n2", "", "")) { SlotName = "a" };

        Assert.Equal(after, new PodMove("shop", "a", "u", "n1", "n2", "", false, before) { SlotName = "a" }.After(pod).State);
    }

    [Fact]
    public void Doctor_names_the_setting_and_only_warns()
    {
        Assert.EndsWith(
            "none. To change that: gossip rebalance --set replicas", Assert.Single(RebalanceCheck.Of(new("none", [], []))).Detail);
        Assert.Equal([Severity.Warning, Severity.Warning], RebalanceCheck.Of(new("some", ["web"], [])).Select(finding => finding.Status));
    }
}
