using Gossip.Cli.Client;
using Gossip.Cli.Setup;
using Gossip.Node.Draining;

namespace Gossip.Cli.Tests.Setup;

[Collection<ChangesTheProcess>]
public sealed class ClusterDepartureTests
{
    [Fact]
    public async Task A_node_that_leaves_replaces_its_pods_before_it_gives_up_its_vote()
    {
        List<string> steps = [];
        await using var node = await FakeNode.StartWithoutDrainsAsync(asked =>
        {
            lock (steps)
            {
                if (asked.Method != "GET") steps.Add(StepOf(asked));
                return Respond(asked.Path, steps);
            }
        });
        using var client = new NodeClient(node.Url, Timeout.InfiniteTimeSpan);

        await new ClusterDeparture(client, new ApiCredentials([]), "n1", TimeSpan.Zero).RunAsync(isForced: false, default);

        Assert.Equal(["cordon", "replace", """{"remove":["n1"]}"""], steps);
    }

    [Fact]
    public async Task Not_even_a_forced_leave_deletes_files_without_the_option()
    {
        List<string> steps = [];
        await using var node = await FakeNode.StartWithoutDrainsAsync(asked =>
        {
            lock (steps)
            {
                if (asked.Method != "GET") steps.Add(asked.Body.Contains("stop-first") ? "replace" : StepOf(asked));
                if (asked.Path.EndsWith("/files")) return new Answer("""{"volumes": [{"podUid": "u", "name": "tmp"}]}""");
                return Respond(asked.Path, steps, hasEmptyDir: "true");
            }
        });
        using var client = new NodeClient(node.Url, Timeout.InfiniteTimeSpan);
        var careful = new ClusterDeparture(client, new ApiCredentials([]), "n1", TimeSpan.Zero);
        var allowed = new ClusterDeparture(client, new ApiCredentials([]), "n1", TimeSpan.Zero) { DeletesFiles = true, StopsFirst = true };

        var failure = await Assert.ThrowsAsync<ActionFailure>(() => careful.RunAsync(isForced: true, default));

        Assert.Contains("--delete-emptydir-data", failure.Message);
        Assert.Empty(steps);
        await allowed.RunAsync(isForced: false, default);
        Assert.Equal(3, steps.Count);
    }

    static string StepOf(Asked asked) => asked.Body.Contains("\"unschedulable\":true", StringComparison.Ordinal) ? "cordon"
        : asked.Body.Contains("start-first", StringComparison.Ordinal) ? "replace"
        : asked.Body;

    static Answer Respond(string path, List<string> steps, string hasEmptyDir = "false")
    {
        if (path.StartsWith("/gossip/v1/sites")) return new Answer("""{"sites": []}""");
        var pods = steps.Contains("replace") ? ""
            : $$"""
              {"uid": "u", "namespace": "default", "name": "web", "slotName": "web", "leaves": false, "stays": false,
                "ignoresCordon": false, "hasReplacement": true, "hasEmptyDir": {{hasEmptyDir}} }
              """;
        var voters = steps.Exists(step => step.Contains("remove", StringComparison.Ordinal)) ? "" : "\"n1\", ";
        return new Answer(path switch
        {
            "/gossip/v1/members" => $$"""{"members": [{{string.Join(',', Enumerable.Range(1, 4).Select(Member))}}]}""",
            "/gossip/v1/voters" => $$"""{"voters": [{{voters}}"n2", "n3", "n4"]}""",
            "/gossip/v1/nodes/n1/pods" => $$"""{"state": "Alive", "pods": [{{pods}}]}""",
            _ => """{"volumes": [], "addresses": [], "pending": [], "images": []}""",
        });
    }

    static string Member(int number) => $$"""
        {"name": "n{{number}}", "state": "Alive", "address": "", "incarnation": "", "apiUrl": "",
          "self": {{(number == 1 ? "true" : "false")}}, "pods": 0, "freeMilliCpu": 0, "freeMemory": 0, "runtimes": []}
        """;
}
