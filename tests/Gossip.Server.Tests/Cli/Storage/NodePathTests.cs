using Gossip.Cli.Client;
using Gossip.Cli.Setup;
using Gossip.Node.Draining;

namespace Gossip.Cli.Tests.Storage;

/// <summary>The node has a database's volume, and a claim that stands for a path and so cannot move.</summary>
public sealed class NodePathTests
{
    const string Volumes = """
        {"volumes": [
          {"namespace": "shop", "name": "data", "replicated": false, "node": "a", "status": "Bound", "pods": ["db"]},
          {"namespace": "shop", "name": "state", "replicated": false, "node": "a", "status": "Bound", "pods": ["web"], "nodePath": true}]}
        """;

    [Fact]
    public async Task A_drain_that_is_to_move_volumes_changes_nothing()
    {
        await using var node = await FakeNode.StartWithoutDrainsAsync(Respond);

        var run = await VerbRun.RunAsync(null, "drain", "a", "--move-volumes", "--delete-emptydir-data", "--server", node.Url);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("then run 'gossip volume move shop/state NODE'", run.Error, StringComparison.Ordinal);
        Assert.All(node.Asked.Where(asked => !asked.IsForDrain), asked => Assert.Equal("GET", asked.Method));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_departure_moves_the_others_only_if_the_node_leaves_anyway(bool leavesAnyway)
    {
        await using var node = await FakeNode.StartWithoutDrainsAsync(Respond);
        using var client = new NodeClient(node.Url);
        var departure = new VolumeDeparture(client, "a", VolumeChoice.Move, TimeSpan.Zero) { LeavesAnyway = leavesAnyway };

        await Assert.ThrowsAsync<ActionFailure>(() => departure.RunAsync(hasOthers: true, default));

        Assert.Equal(leavesAnyway, node.Asked.Any(asked => asked.Method == "PATCH"));
        Assert.Equal(leavesAnyway, node.Asked.Any(asked => asked.Path.Contains("/data/move?", StringComparison.Ordinal)));
    }

    static Answer Respond(Asked asked) =>
        asked.Path.Contains("/move?", StringComparison.Ordinal) ? new Answer("""{"error": "it failed"}""")
        : asked.Path.StartsWith("/gossip/v1/volumes", StringComparison.Ordinal) ? new Answer(Volumes)
        : new Answer("""{"groups": [], "addresses": [], "pods": [], "state": "Alive"}""");
}
