using System.Text.Json.Nodes;

namespace Gossip.EndToEnd;

/// <summary>Nodes as an operator sees them: processes that start, find each other, die and come back.</summary>
public sealed class NodeProcessTests
{
    [Fact]
    public async Task Nodes_find_each_other_by_one_seed_and_one_that_was_killed_comes_back_as_the_same_member_in_a_later_life()
    {
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(3);
        await ATakenPortIsToldInWordsAsync(cluster);
        var before = Text(await MemberAsync(cluster[0], "node-2"), "incarnation");

        await cluster[1].KillAsync();
        await LocalCluster.UntilAsync(
            "node-1 finds node-2 gone", async () => Text(await MemberAsync(cluster[0], "node-2"), "state") != "Alive");
        await cluster.RestartAsync(1);
        await cluster.UntilAllAreAliveAsync();

        Assert.NotEqual(before, Text(await MemberAsync(cluster[0], "node-2"), "incarnation"));
        Assert.Equal(3, (await MembersAsync(cluster[0])).Count);
    }

    static async Task ATakenPortIsToldInWordsAsync(LocalCluster cluster)
    {
        var setup = cluster[0].Setup with { Name = "late", Data = Path.Combine(cluster.Folder, "late") };
        Directory.CreateDirectory(setup.Data);
        await using var late = NodeProcess.Launch(setup);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(late.UntilReadyAsync);
        Assert.Contains(setup.Port.ToString(System.Globalization.CultureInfo.InvariantCulture), refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("   at Gossip.", refusal.Message, StringComparison.Ordinal);
    }

    static async Task<JsonArray> MembersAsync(NodeProcess node) => (await node.GetAsync("gossip/v1/members"))["members"]!.AsArray();

    static async Task<JsonNode?> MemberAsync(NodeProcess node, string name) =>
        (await MembersAsync(node)).Single(member => Text(member, "name") == name);

    static string Text(JsonNode? node, string field) => node?[field]?.GetValue<string>() ?? "";
}
