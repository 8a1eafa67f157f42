using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Tests.Client;

/// <summary>The loop that empties a node: it cordons, evicts, asks again what a budget forbids, and is done when nothing is left.</summary>
[Collection<ChangesTheProcess>]
public sealed class NodeDrainTests
{
    /// <summary>A node with pods; an eviction is answered by the test, and what is evicted leaves at the look after.</summary>
    sealed class Cluster(params string[] pods)
    {
        readonly Lock gate = new();
        readonly List<string> there = [.. pods];
        readonly HashSet<string> leaving = [];

        public string State { get; set; } = "Alive";

        public int DeadForLooks { get; set; }

        /// <summary>A daemon's pod, which belongs to the node.</summary>
        public string Daemon { get; init; } = "";
        public string WithEmptyDir { get; init; } = "";
        public string RunsOnce { get; init; } = "";

        public Answer Files { get; init; } = new("""{"volumes": []}""");

        public List<string> Log { get; } = [];
        public Func<string, int, Answer> Evict { get; set; } = (_, _) => new Answer("{}", 201);

        public Answer Tell(Asked asked)
        {
            if (asked.Path.EndsWith("/groups", StringComparison.Ordinal)) return new Answer("""{"groups": []}""");
            if (asked.Path.StartsWith("/gossip/v1/volumes", StringComparison.Ordinal)) return new Answer("""{"volumes": []}""");
            if (asked.Path.EndsWith("/files", StringComparison.Ordinal)) return Files;
            if (asked.Path == "/gossip/v1/addresses") return new Answer("""{"addresses": [], "pending": []}""");
            lock (gate)
            {
                if (asked.Method == "PATCH")
                {
                    Log.Add($"{asked.Path} {asked.Body}");
                    return new Answer("{}");
                }
                if (asked.Path.EndsWith("/pods", StringComparison.Ordinal)) return Look();
                var pod = asked.Path.Split('/')[^2];
                Assert.Equal($"uid-{pod}", JsonNode.Parse(asked.Body)!["deleteOptions"]!["preconditions"]!["uid"]!.GetValue<string>());
                Log.Add($"evict {pod}");
                var answer = Evict(pod, Log.Count(line => line == $"evict {pod}"));
                if (answer.Code < 300) leaving.Add(pod);
                return answer;
            }
        }

        Answer Look()
        {
            var shown = there.Select(pod => new
            {
                uid = $"uid-{pod}", @namespace = "default", name = pod, leaves = leaving.Contains(pod), stays = pod == Daemon,
                hasEmptyDir = pod == WithEmptyDir, slotName = pod, ignoresCordon = false, hasReplacement = true,
                mustNotRepeat = pod == RunsOnce,
            }).ToList();
            there.RemoveAll(leaving.Contains);
            return new Answer(JsonSerializer.Serialize(new { state = DeadForLooks-- > 0 ? "Dead" : State, pods = shown }));
        }
    }

    static async Task<DrainStatus> DrainAsync(Cluster cluster, bool isAllowed = false)
    {
        await using var fake = await FakeNode.StartAsync(cluster.Tell);
        using var client = new NodeClient(fake.Url, Timeout.InfiniteTimeSpan);
        var drain = new Drain(client.Api, "node-1", new DrainOptions(StopsFirst: isAllowed, DeletesFiles: isAllowed));
        await drain.RunAsync();
        return drain.Status;
    }

    static string[] LinesOf(DrainStatus drain, string pod) =>
        [.. drain.Log.SelectMany(line => line.Text.Split($"pod/{pod} -n default ").Skip(1))];

    static Answer Refuse(int code, string because) => new(JsonSerializer.Serialize(new { message = because }), code);

    [Fact]
    public async Task An_empty_node_is_cordoned_and_done()
    {
        var cluster = new Cluster();
        await DrainAsync(cluster);
        Assert.Equal(["""/api/v1/nodes/node-1 {"spec":{"unschedulable":true}}"""], cluster.Log);
    }

    [Fact]
    public async Task Every_pod_is_evicted_once_and_followed_until_it_is_gone()
    {
        var cluster = new Cluster("a", "b");
        var drain = await DrainAsync(cluster);
        Assert.Equal(["evict a", "evict b"], cluster.Log[1..].Order(StringComparer.Ordinal));
        Assert.Equal(["evicting", "leaving", "gone"], LinesOf(drain, "a"));
        Assert.All(drain.Pods, pod => Assert.Equal("gone", pod.State));
    }

    [Fact]
    public async Task A_pod_whose_emptyDir_was_deleted_is_named()
    {
        var drain = await DrainAsync(new Cluster("cache", "web") { WithEmptyDir = "cache" }, isAllowed: true);

        Assert.Equal(
            ["pod/cache -n default gone: the files of its emptyDir were deleted", "pod/web -n default gone"],
            drain.Pods.Select(pod => pod.ToString()));
    }

    [Theory]
    [InlineData("""{"volumes": [{"podUid": "uid-cache", "name": "tmp"}]}""", 200, "pod/cache -n default has files in the emptyDir tmp")]
    [InlineData("{}", 404, "pod/cache -n default has an emptyDir")]
    public async Task Nothing_is_changed_while_an_emptyDir_may_have_files(string files, int code, string line)
    {
        var cluster = new Cluster("cache", "web") { WithEmptyDir = "cache", Files = new Answer(files, code) };
        await using var fake = await FakeNode.StartWithoutDrainsAsync(cluster.Tell);

        var rejected = await VerbRun.RunAsync(fake.Url, "drain", "node-1");

        Assert.Equal(1, rejected.ExitCode);
        Assert.Contains(line, rejected.Error, StringComparison.Ordinal);
        Assert.Empty(cluster.Log);
        Assert.Equal(0, (await VerbRun.RunAsync(fake.Url, "drain", "node-1", "--delete-emptydir-data")).ExitCode);
    }

    [Fact]
    public async Task An_emptyDir_without_files_needs_no_option()
    {
        await using var fake = await FakeNode.StartWithoutDrainsAsync(new Cluster("cache") { WithEmptyDir = "cache" }.Tell);

        Assert.Equal(0, (await VerbRun.RunAsync(fake.Url, "drain", "node-1")).ExitCode);
    }

    [Fact]
    public async Task A_pod_that_must_not_repeat_keeps_running_unless_the_user_lets_it_fail()
    {
        var cluster = new Cluster("migrate", "web") { RunsOnce = "migrate" };
        var failure = Assert.Throws<ActionFailure>((await DrainAsync(cluster)).CheckDrained);
        Assert.Contains("migrate: it must not run a second time", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["evict web"], cluster.Log[1..]);

        var drain = await DrainAsync(new Cluster("migrate", "web") { RunsOnce = "migrate" }, isAllowed: true);

        Assert.Equal(
            ["pod/migrate -n default gone: it starts nowhere else, because it must not run a second time", "pod/web -n default gone"],
            drain.Pods.Select(pod => pod.ToString()));
    }

    [Fact]
    public async Task What_belongs_to_the_node_is_left_alone()
    {
        var cluster = new Cluster("a", "logs") { Daemon = "logs" };
        await DrainAsync(cluster);
        Assert.Equal(["evict a"], cluster.Log[1..]);
    }

    [SystemTest]
    [Theory]
    [InlineData(429)]
    [InlineData(409)]
    [InlineData(503)]
    public async Task What_is_forbidden_for_now_is_asked_again_and_says_why_it_waits(int code)
    {
        var cluster = new Cluster("a") { Evict = (_, time) => time == 1 ? Refuse(code, "the budget allows none") : new Answer("{}", 201) };
        var drain = await DrainAsync(cluster);
        Assert.Equal(2, cluster.Log.Count(line => line == "evict a"));
        Assert.Contains("waiting: the budget allows none", LinesOf(drain, "a"));
        Assert.Equal("gone", LinesOf(drain, "a")[^1]);
    }

    [Fact]
    public async Task One_that_cannot_be_evicted_does_not_hold_up_the_others_and_is_named_at_the_end()
    {
        var cluster = new Cluster("bad", "good") { Evict = (pod, _) => pod == "bad" ? Refuse(422, "never") : new Answer("{}", 201) };
        var failure = Assert.Throws<ActionFailure>((await DrainAsync(cluster)).CheckDrained);
        Assert.Contains("1 pod on node-1 cannot be evicted: bad: never", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["evict bad", "evict good"], cluster.Log[1..].Order(StringComparer.Ordinal)); // a final refusal is not asked again
    }

    [SystemTest]
    [Theory]
    [InlineData("Dead")]
    [InlineData("Left")]
    public async Task Pods_of_a_dead_node_move_without_anybody_asking(string state)
    {
        var cluster = new Cluster("a") { State = state };
        var drain = await DrainAsync(cluster);
        Assert.DoesNotContain("evict a", cluster.Log);
        Assert.Contains("its 1 pods may still be running", drain.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_called_dead_for_a_moment_is_emptied_all_the_same()
    {
        var drain = await DrainAsync(new Cluster("a") { DeadForLooks = 4 });
        Assert.Equal(("gone", DrainState.Drained), (LinesOf(drain, "a")[^1], drain.State));
    }

    [Fact]
    public async Task Giving_up_says_what_is_left_and_where_it_stands()
    {
        var cluster = new Cluster("a") { Evict = (_, _) => Refuse(429, "the budget [allows]\nnone") };
        await using var fake = await FakeNode.StartWithoutDrainsAsync(cluster.Tell);
        var run = await VerbRun.RunAsync(fake.Url, "drain", "node-1", "--timeout", "1s");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("gossip: node-1 is cordoned, but still has pods after 1 s:", run.Error, StringComparison.Ordinal);
        Assert.Contains("  pod/a -n default waiting: the budget [allows]\\nnone", run.Error, StringComparison.Ordinal);
    }

    [SystemTest]
    [Fact]
    public async Task A_script_is_not_told_that_a_dead_node_with_pods_is_drained()
    {
        await using var fake = await FakeNode.StartWithoutDrainsAsync(new Cluster("a") { State = "Dead" }.Tell);
        var run = await VerbRun.RunAsync(fake.Url, "drain", "node-1", "--json");
        Assert.Equal((1, false), (run.ExitCode, (bool)JsonNode.Parse(run.Output)!["drained"]!));
        Assert.Contains("may still be running", run.Error, StringComparison.Ordinal);
    }
}
