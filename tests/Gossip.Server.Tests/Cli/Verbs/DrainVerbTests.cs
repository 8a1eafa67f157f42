using System.Text.Json.Nodes;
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
}
