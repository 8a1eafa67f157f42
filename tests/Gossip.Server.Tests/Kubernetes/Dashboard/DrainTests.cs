using System.Text.Json.Nodes;
using Gossip.Cli.Tests;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>Drains of the node a, which are begun and followed through the nodes b and c.</summary>
[Collection<ChangesTheProcess>]
public sealed class DrainTests : IAsyncLifetime
{
    const string Drain = "nodes/a/drain", StopFirst = """{"stopsFirst":true}""";
    const string Budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";

    readonly List<ServedNode> nodes = [];
    Page first = null!, second = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (var name in (string[])["a", "b", "c"])
            nodes.Add(await ServedNode.StartAsync(configure: options =>
            {
                options.Name = name;
                if (name == "a") options.Runtimes.Add(_ => new ScriptedContainers());
                else options.Seeds.Add($"{nodes[0].Node.Address}");
            }));
        first = Page.Of(nodes[1].Url);
        second = Page.Of(nodes[2].Url);
        foreach (var page in (Page[])[first, second]) await page.UntilAsync("/api/v1/nodes", list => list.Items("items").Length == 3);
    }

    public async ValueTask DisposeAsync()
    {
        first.Dispose();
        second.Dispose();
        foreach (var node in nodes) await node.DisposeAsync();
    }

    [Fact]
    public async Task It_goes_on_without_its_client_and_all_clients_get_the_same_result()
    {
        await DeployAsync(hasBudget: true);
        var begun = (await first.PostAsync(Drain, StopFirst))["drain"].Of("id");
        await UntilWaitingAsync();

        Assert.Equal(begun, (await second.PostAsync(Drain, StopFirst))["drain"].Of("id"));
        await second.SendAsync("DELETE", $"{Budgets}/web");

        var end = await UntilEndedAsync();
        Assert.Equal($"{begun} Drained", end.Of("id", "state"));
        Assert.Equal("gone", Assert.Single(end.Items("pods")).Of("state"));
        Assert.Equal(end.ToJsonString(), (await first.GetAsync(Drain))["drain"]!.ToJsonString());

        await first.PostAsync("nodes/a/uncordon");
        await second.UntilAsync(Drain, shown => shown.Of("isOutdated") == "true");
    }

    [Fact]
    public async Task The_page_shows_the_commands_drain_and_a_pod_without_another_node_keeps_running()
    {
        await DeployAsync();

        var run = await nodes[1].RunAsync("drain", "a", "--json");

        var shown = await UntilEndedAsync();
        Assert.Equal((1, "Failed"), (run.ExitCode, shown.Of("state")));
        Assert.Contains("no other node can take it", shown.Of("error"), StringComparison.Ordinal);
        Assert.Contains(shown.Of("error"), run.Error, StringComparison.Ordinal);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(run.Output)!["pods"], shown["pods"]));
        Assert.True(Assert.Single((await nodes[0].Node.LookAsync()).Pods).Ready);
    }

    [Theory, InlineData("nodes/a/uncordon", "was uncordoned"), InlineData($"{Drain}/stop", "stays cordoned")]
    public async Task A_stop_or_an_uncordon_ends_it_also_for_the_command(string action, string cause)
    {
        await DeployAsync(hasBudget: true);
        var command = nodes[1].RunAsync("drain", "a", "--stop-first");
        await UntilWaitingAsync();

        await second.PostAsync(action);

        Assert.Equal(1, (await command).ExitCode);
        Assert.Contains(cause, (await command).Error, StringComparison.Ordinal);
        Assert.Equal("Stopped", (await UntilEndedAsync()).Of("state"));
    }

    [Fact]
    public async Task A_pod_that_names_the_node_is_evicted_once_and_stays()
    {
        await first.CreateAsync("/apis/apps/v1/namespaces/default/deployments", """
            metadata: {name: web}
            spec:
              selector: {matchLabels: {app: web}}
              template: {metadata: {labels: {app: web}}, spec: {nodeName: a, containers: [{name: main, image: web}]}}
            """);
        await UntilReadyAsync();

        await first.PostAsync(Drain);

        var end = await UntilEndedAsync();
        Assert.Equal("Drained", end.Of("state"));
        Assert.Single(end.Items("pods"), pod => pod.Of("state") == "gone");
    }

    [Fact]
    public async Task A_host_app_has_no_volumes_to_move() =>
        Assert.Equal(0, (await nodes[1].RunAsync("drain", "a", "--move-volumes")).ExitCode);

    async Task DeployAsync(bool hasBudget = false)
    {
        if (hasBudget)
            await first.CreateAsync(Budgets, "{metadata: {name: web}, spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}}");
        await first.DeployAsync("default", "web", 1);
        await UntilReadyAsync();
    }

    Task UntilReadyAsync() => ServedNode.UntilAsync(async () => (await nodes[0].Node.LookAsync()).Pods is [{ Ready: true }]);

    Task<JsonNode> UntilWaitingAsync() =>
        second.UntilAsync(Drain, shown => shown["drain"]?.Items("pods") is [var pod] && pod.Of("why").Contains("budget"));

    async Task<JsonNode> UntilEndedAsync() => (await second.UntilAsync(Drain, shown => shown["drain"].Of("state") != "Running"))["drain"]!;
}
