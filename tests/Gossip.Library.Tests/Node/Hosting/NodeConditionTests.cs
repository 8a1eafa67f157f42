using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Conditions that a runtime or the network sets reach every node, and do not outlast their cause.</summary>
public sealed class NodeConditionTests
{
    static readonly NodeCondition Broken = new("Engine", "False", "Broken", "it says \"no\"") { MissingRuntime = "process" };

    static Func<RuntimeFacts, IPodRuntime?> NoRuntime(Action<RuntimeFacts> found) => facts =>
    {
        found(facts);
        return null;
    };

    static Task<ClusterView> UntilShownAsync(GossipNode observer, params NodeCondition[] expected) =>
        NodeCluster.UntilAsync(observer, view => ReportedConditions.Of("b", view).SequenceEqual(expected));

    [Fact]
    public async Task Other_nodes_see_a_condition_until_it_is_cleared_or_its_node_leaves()
    {
        await using var cluster = new NodeCluster();
        var observer = await cluster.StartAsync("a");
        Action<NodeCondition> set = _ => { };
        await cluster.StartAsync("b", options => options.Runtimes.Add(NoRuntime(facts => (set = facts.SetCondition)(Broken))));
        await UntilShownAsync(observer, Broken);

        set(Broken with { Message = new string('x', 5000) });
        await NodeCluster.UntilAsync(observer, view => ReportedConditions.Of("b", view).Single().Message.Length is > 1000 and <= 1024);
        set(Broken with { Message = "" });
        await UntilShownAsync(observer);
        set(Broken);
        await UntilShownAsync(observer, Broken);
        await cluster.StopAsync("b");
        await UntilShownAsync(observer);
    }

    [Fact]
    public async Task A_condition_keeps_its_time_until_its_status_changes()
    {
        await using var cluster = new NodeCluster();
        Action<NodeCondition> set = _ => { };
        var node = await cluster.StartAsync("b", options => options.Runtimes.Add(NoRuntime(facts => set = facts.SetCondition)));
        async Task<long> SetAsync(NodeCondition condition)
        {
            await Task.Delay(5);
            set(condition);
            return ReportedConditions.SinceOf("b", condition, await UntilShownAsync(node, condition))!.Value;
        }

        var started = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var since = await SetAsync(Broken);

        Assert.True(since > started);
        Assert.Equal(since, await SetAsync(Broken with { Message = "other words" }));
        Assert.True(await SetAsync(Broken with { Status = "True" }) > since);
    }

    [Fact]
    public async Task A_restart_without_the_problem_clears_its_condition()
    {
        var data = Directory.CreateTempSubdirectory("gossip-conditions-");
        await using (var cluster = new NodeCluster())
        {
            var before = await cluster.StartAsync("b", options =>
            {
                options.DataFolder = data.FullName;
                options.Runtimes.Add(NoRuntime(facts => facts.SetCondition(Broken)));
            });
            await UntilShownAsync(before, Broken);
            await cluster.StopAsync("b");

            var after = await cluster.StartAsync("b", options =>
            {
                options.DataFolder = data.FullName;
                options.Seeds.Clear();
            });
            await UntilShownAsync(after);
        }
        data.Delete(recursive: true);
    }
}
