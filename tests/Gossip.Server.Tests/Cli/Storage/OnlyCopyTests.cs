using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Setup;

namespace Gossip.Cli.Tests.Storage;

/// <summary>The node has the only current copy of a replicated volume, and no other node can take it.</summary>
[Collection<ChangesTheProcess>]
public sealed class OnlyCopyTests
{
    const string Volumes = """
        {"volumes": [{"namespace": "shop", "name": "data", "replicated": true, "node": "a", "status": "Degraded", "pods": ["db"]}]}
        """;

    [Fact]
    public async Task A_drain_fails_before_it_evicts_a_pod()
    {
        await using var node = await FakeNode.StartWithoutDrainsAsync(Respond);

        var run = await VerbRun.RunAsync(node.Url, "drain", "a");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("no pod was evicted", run.Error, StringComparison.Ordinal);
        Assert.Contains("--allow-degraded", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(node.Asked, asked => asked.Path.Contains("/evict", StringComparison.Ordinal));
    }

    [Theory, InlineData("a", "no current copy"), InlineData("another", "fewer than two current copies")]
    public async Task A_drain_that_allows_degraded_volumes_warns_and_succeeds(string drained, string left)
    {
        await using var node = await FakeNode.StartWithoutDrainsAsync(Respond);

        var run = await VerbRun.RunAsync(node.Url, "drain", drained, "--allow-degraded", "--json");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.True((bool)JsonNode.Parse(run.Output)!["drained"]!);
        Assert.Equal("degraded", (string?)JsonNode.Parse(run.Output)!["replicas"]![0]!["state"]);
        Assert.Contains($"shop/data has {left}", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_told_to_keep_its_volumes_may_leave()
    {
        await using var node = await FakeNode.StartWithoutDrainsAsync(Respond);
        using var client = new NodeClient(node.Url);
        var departure = new VolumeDeparture(client, "a", VolumeChoice.Keep, TimeSpan.Zero);

        Assert.Null(await Record.ExceptionAsync(() => departure.RunAsync(hasOthers: true, default)));
        Assert.Contains(node.Asked, asked => asked.Path.Contains("/move?", StringComparison.Ordinal));
    }

    static Answer Respond(Asked asked) =>
        asked.Path.Contains("/move?", StringComparison.Ordinal) ? new Answer("""{"error": "no other node can take it"}""")
        : asked.Path.StartsWith("/gossip/v1/volumes", StringComparison.Ordinal) ? new Answer(Volumes)
        : new Answer("""{"groups": [], "addresses": [], "pods": [], "state": "Alive"}""");
}
