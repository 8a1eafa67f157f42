using static Gossip.EndToEnd.Machines.LinkedNodes;

namespace Gossip.EndToEnd.Machines;

/// <summary><c>--discover</c>, on a link of network namespaces, which no beacon leaves.</summary>
[SystemTest]
public sealed class LanDiscoveryTests
{
    public LanDiscoveryTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Fact]
    public Task Nodes_that_start_together_and_one_that_meets_them_later_have_one_voter_list() => MeetAsync("sockets");

    [Fact]
    public Task Discovery_works_with_the_Lidgren_transport() => MeetAsync("lidgren");

    [Fact]
    public async Task A_node_with_another_key_or_transport_is_not_joined_and_a_taken_name_is_rejected()
    {
        await using var link = await Link.CreateAsync(5);
        await using var nodes = await CreateAsync(link);
        var others = await Task.WhenAll(
            nodes.StartAsync("other-key", link.Machines[2], "--discover", "--key-file", nodes.OtherKeyFile),
            nodes.StartAsync("other-transport", link.Machines[3], "--discover", "--transport", "lidgren"));
        var first = await nodes.StartAsync("a", link.Machines[0], "--discover");
        await nodes.StartAsync("b", link.Machines[1], "--discover");

        await UntilAliveAsync(2, link.Machines[0], link.Machines[1]);
        await LocalCluster.UntilAsync("both report the mismatch", () => Task.FromResult(
            first.Said().Contains("discovered 10.0.2.4:7373, but it uses the transport lidgren", StringComparison.Ordinal)
            && others[1].Said().Contains("but it uses the transport sockets", StringComparison.Ordinal)));
        Assert.Single(await AliveAsync(link.Machines[2]));
        Assert.DoesNotContain("10.0.2.1", others[0].Said(), StringComparison.Ordinal);

        var twin = await GossipProgram.RunAsync(link.Machines[4].Around(GossipProgram.With(
            "run", "--discover", "--name", "a", "--key-file", nodes.KeyFile, "--network", "none", "--docker", "none",
            "--data", $"{nodes.KeyFile}.twin")));
        Assert.Contains("a node named 'a' is already running at 10.0.2.1:7373", twin.Error, StringComparison.Ordinal);
    }

    static async Task MeetAsync(string transport)
    {
        await using var link = await Link.CreateAsync(3);
        await using var nodes = await CreateAsync(link);
        await link.PlugAsync(2, isIn: false);
        string[] flags = ["--discover", "--expect", "2", "--transport", transport, "--profile", "local"];

        // The late node has been alone for longer than the others take to create their list.
        await nodes.StartAsync("late", link.Machines[2], [.. flags, "--bind", link.Machines[2].Address]);
        await Task.WhenAll(nodes.StartAsync("a", link.Machines[0], flags), nodes.StartAsync("b", link.Machines[1], flags));
        await LocalCluster.UntilAsync("the pair has a list", async () => await VotersAsync(link.Machines[1]) != "");
        Assert.Equal("", await VotersAsync(link.Machines[2]));

        await link.PlugAsync(2, isIn: true);
        foreach (var machine in link.Machines)
            await LocalCluster.UntilAsync("all three are voters", async () => await VotersAsync(machine) == "a b late");
    }

    static async Task<string> VotersAsync(NetworkNamespace machine) =>
        string.Join(' ', (await GetAsync(machine, "gossip/v1/voters"))["voters"]!.AsArray().Select(name => (string?)name));
}
