using System.Text.Json.Nodes;
using Gossip.Cli.Services;
using Gossip.Fixtures;

namespace Gossip.Cli.Tests.Verbs;

[Collection<ChangesTheProcess>]
public sealed class DrainVerbTests
{
    const string Pod = """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": {"containers": [{"name": "main", "image": "web:1"}]}}
        """;

    [Fact]
    public async Task A_drain_waits_until_an_evicted_pod_is_removed_and_not_only_until_it_has_exited()
    {
        var containers = new ScriptedContainers { Removal = new TaskCompletionSource() };
        await using var node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => containers));
        await node.Client.PostAsync("api/v1/namespaces/default/pods", JsonNode.Parse(Pod)!.AsObject(), default);
        await ServedNode.UntilAsync(async () => await PhasesAsync() is ["Running"]);

        var drain = node.RunAsync("drain", DataFixture.NodeName, "--stop-first");
        await ServedNode.UntilAsync(async () => await PhasesAsync() is not ["Running"]);

        Assert.Equal(["Failed"], await PhasesAsync());
        Assert.False(drain.IsCompleted);
        containers.Removal.SetResult();
        Assert.Equal(0, (await drain).ExitCode);

        async Task<string[]> PhasesAsync() =>
            [.. (await node.GetAsync($"gossip/v1/nodes/{DataFixture.NodeName}/pods"))["pods"]!.AsArray().Select(pod => $"{pod!["phase"]}")];
    }

    [Theory, InlineData("done", 0), InlineData("fails", 3)]
    public async Task A_service_that_has_ended_needs_no_other_node_and_is_still_shown_as_ended(string container, int exitCode)
    {
        var service = $$"""
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "seed"}, "spec": {
              "selector": {"matchLabels": {"app": "seed"} },
              "template": {"metadata": {"labels": {"app": "seed"}, "annotations": {"gossip.dev/remain": "true"} },
                "spec": {"containers": [{"name": "{{container}}", "image": "seed:1", "restartPolicy": "Never"}]} } } }
            """;
        await using var node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => new ScriptedContainers()));
        await node.Client.PostAsync("apis/apps/v1/namespaces/default/deployments", JsonNode.Parse(service)!.AsObject(), default);
        await ServedNode.UntilAsync(async () => await RowAsync() is { State: "exited" });

        var drain = await node.RunAsync("drain", DataFixture.NodeName);

        Assert.True(drain.ExitCode == 0, drain.Error);
        await ServedNode.UntilAsync(async () => await RowAsync() is { Nodes: [], Pods: [_] });
        var row = (await RowAsync())!;
        Assert.Equal(("exited", exitCode, ""), (row.State, row.ExitCode, row.Message));

        await node.Client.DeleteAsync($"api/v1/namespaces/default/pods/{row.Pods[0]}", default);
        await ServedNode.UntilAsync(async () => await RowAsync() is { State: "pending", Pods: [_] });

        async Task<ServiceStatus?> RowAsync() => (await ServiceStatus.ListAsync(node.Client, "default", default)).SingleOrDefault();
    }
}
