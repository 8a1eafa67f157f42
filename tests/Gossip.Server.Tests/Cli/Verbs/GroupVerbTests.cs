using System.Text.Json.Nodes;
using Gossip.Node.Queues;

namespace Gossip.Cli.Tests.Verbs;

/// <summary><c>why</c> and <c>drain</c> for singletons, shard sets and queues.</summary>
public sealed class GroupVerbTests
{
    [Fact]
    public async Task Why_takes_each_spelling_and_says_what_is_unknown_or_ambiguous()
    {
        await using var node = await ServedNode.StartAsync(configure: options =>
        {
            options.AddSingleton("mail", Idle);
            options.AddSingleton("gpu", Idle, singleton => singleton.OnHostsWith("gpu", "yes"));
            options.AddShards("tenants", 4, Idle);
            options.AddInstances<int>("camera", (_, _, _) => Task.CompletedTask, instance => instance.OnHostsWith("gpu"));
            options.AddQueue<string>("mail", (_, _, _) => Task.CompletedTask);
        });
        await new Gossip.Node.Instances.GossipInstances(node.Node).StartAsync("camera", "door/1", 0);
        await SeeAsync(node, "instance/camera/door/1", "waits: 0/1 nodes fit");
        await SeeAsync(node, "camera", "0 running, 1 waiting, 0 asleep");
        await SeeAsync(node, "singletons/mail", "singleton/mail is owned by");
        await SeeAsync(node, "shard/tenants", "owns 4 of 4 shards");
        await SeeAsync(node, "Queue/mail", "queue/mail is owned by");
        await SeeAsync(node, "gpu", "has no owner: no host meets its placement options", "rejected: ");
        var json = JsonNode.Parse((await node.RunAsync("why", "tenants", "--json")).Output)!;
        Assert.Equal(("shards", 4), ((string?)json["kind"], (int)json["hosts"]![0]!["owned"]!));

        foreach (var (subject, code, error) in ((string, int, string)[])
        [
            ("mail", 2, "ask for singleton/mail or queue/mail"), ("queue/post", 1, "not found on any live host. There are: mail."),
            ("post", 1, "pods \"post\" not found"), ("lock/mail", 2, "is not a kind with pods"), ("queue/", 2, "is not a pod's name"),
        ])
        {
            var run = await node.RunAsync("why", subject);
            Assert.Contains(error, run.Error);
            Assert.Equal(code, run.ExitCode);
        }

        var drain = await node.RunAsync("drain", Fixtures.DataFixture.NodeName);
        Assert.Equal((0, ""), (drain.ExitCode, drain.Error));
        Assert.Matches("singleton/mail stays: .* owns it; no other host can run it", drain.Output);
        Assert.Contains("queue/mail stays", drain.Output);
    }

    [Fact]
    [SystemTest]
    public async Task A_node_that_runs_none_explains_them_and_a_drain_waits_for_what_can_move()
    {
        await using var asked = await ServedNode.StartAsync(configure: options => options.Name = "api");
        await using var a = await JoinAsync(asked, "a", "ssd");
        await using var b = await JoinAsync(asked, "b", "hdd");
        await SeeAsync(asked, "singleton/leader", "is owned by a. Its state is on ", "lacks a preferred label");
        await SeeAsync(asked, "pinned", "is owned by a.", "b  rejected: ");
        await SeeAsync(asked, "shards/tenants", "a  owns 2 of 4 shards", "b  owns 2 of 4 shards");
        await SeeAsync(asked, "queue/mail", "owns 2 of 6 shards");
        var queues = new GossipQueues(a.Node);
        var later = new EnqueueOptions { Delay = TimeSpan.FromDays(1) };
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => queues.EnqueueAsync("mail", i, later)));
        await ServedNode.UntilAsync(async () => await MailAsync(asked) == """60 ["a","api","b"]""");

        var drain = await asked.RunAsync("drain", "a", "--json");

        Assert.Equal((0, ""), (drain.ExitCode, drain.Error));
        Assert.Equal(
            ["mail moved", "tenants moved", "leader moved", "pinned stays"],
            JsonNode.Parse(drain.Output)!["hostApps"]!.AsArray().Select(group => $"{group!["name"]} {group["state"]}"));
        await SeeAsync(asked, "leader", "is owned by b.", "only a last resort: ");
        await ServedNode.UntilAsync(async () => await MailAsync(asked) == """60 ["api","b"]""");
    }

    static Task Idle<T>(T context, CancellationToken stop) => Task.Delay(Timeout.Infinite, stop);

    static async Task<string> MailAsync(ServedNode node) => (await node.GetAsync("gossip/v1/dashboard/host"))["queues"]![0] is { } queue
        ? $"{queue["delayed"]} {queue["owners"]!.ToJsonString()}"
        : "";

    static Task<ServedNode> JoinAsync(ServedNode seed, string name, string disk) => ServedNode.StartAsync(configure: options =>
    {
        (options.Name, options.Labels["disk"]) = (name, disk);
        options.Seeds.Add($"{seed.Node.Address}");
        options.AddSingleton("leader", async (context, stop) =>
        {
            await context.State.SetAsync("host", name, stop);
            await Idle(context, stop);
        }, singleton => singleton.PreferHostsWith("disk", "ssd"));
        options.AddSingleton("pinned", Idle, singleton => singleton.OnHostsWith("disk", "ssd"));
        options.AddShards("tenants", 4, Idle);
        options.AddQueue<string>("mail", (_, _, _) => Task.CompletedTask, queue => queue.Shards = 6);
    });

    static async Task SeeAsync(ServedNode node, string subject, params string[] phrases)
    {
        VerbRun? run = null;
        var timeout = await Record.ExceptionAsync(() => ServedNode.UntilAsync(async () =>
            (run = await node.RunAsync("why", subject)) is { Output: var output } && phrases.All(output.Contains)));
        Assert.True(timeout is null, $"{run}");
    }
}
