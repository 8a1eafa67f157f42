using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Fills a cluster with states, and reads them as a backup does.</summary>
static class ClusterStates
{
    public static SimNode[] Up(this HostCluster cluster) => Array.FindAll(cluster.Nodes, node => node.IsUp);

    public static StateRouter State(this SimNode node) => node.Machine!.Library.State;

    public static SimNode[] HoldersOf(this HostCluster cluster, string group) =>
        Array.FindAll(cluster.Up(), node => node.State().Host.Server.Find(group)?.Point.Epoch > 0);

    public static SimNode OwnerOf(this HostCluster cluster, string group) =>
        Assert.Single(cluster.Up(), node => node.State().Owners.Find(Partitions.Of(group)) is not null);

    /// <summary>Each state's value is its group's name.</summary>
    public static void Fill(this HostCluster cluster, IReadOnlyCollection<string> groups, int bytes = 0)
    {
        List<Reply> replies = [];
        foreach (var group in groups) cluster.Up()[0].Ask(new ImportState(group, [StateRun.Entry(group.PadRight(bytes))]), replies.Add);
        Assert.True(cluster.World.RunUntil(() => replies.Count == groups.Count, 100.Seconds(), 100.Milliseconds()));
        Assert.Empty(replies.OfType<StateFailed>());
        cluster.Run(2);
    }

    public static Dictionary<string, string> Export(this HostCluster cluster)
    {
        var node = cluster.Up()[0];
        var listed = Assert.IsType<StateGroups>(cluster.Ask(node, new ListStateGroups(), seconds: 100)).Names;
        Dictionary<string, Reply> replies = [];
        foreach (var group in listed) node.Ask(new ExportState(group), reply => replies[group] = reply);
        Assert.True(cluster.World.RunUntil(() => replies.Count == listed.Length, 100.Seconds(), 10.Milliseconds()));
        Assert.Empty(replies.Values.OfType<StateFailed>());
        return (
            from reply in replies
            let all = ((StateResult)reply.Value).Entries
            from state in Partitions.IsPartition(reply.Key) ? Partitions.Split(all) : [(reply.Key, all)]
            select (state.Group, string.Concat(state.Entries.Select(entry => Encoding.UTF8.GetString(entry.Value.Span).TrimEnd()))))
            .ToDictionary();
    }

    /// <summary>Also that two hosts have each, and that no host reports a problem with state.</summary>
    public static void AssertFilled(this HostCluster cluster, IReadOnlyCollection<string> groups)
    {
        var states = cluster.Export();
        Assert.All(groups, group => Assert.Equal(group, states.GetValueOrDefault(group)));
        Assert.All(groups.Select(Partitions.Of).Distinct(), partition => Assert.Equal(2, cluster.HoldersOf(partition).Length));
        Assert.DoesNotContain(cluster.Up().SelectMany(cluster.Problems), problem => problem.StartsWith("State", StringComparison.Ordinal));
    }

    public static void Restart(this HostCluster cluster, SimNode node, bool losesDisk = false)
    {
        if (node.IsUp) node.LosePower();
        if (losesDisk) node.LoseDisk();
        node.Config = node.Config with { Seeds = [.. cluster.Up().Select(one => one.Address)] };
        node.Start();
    }
}
