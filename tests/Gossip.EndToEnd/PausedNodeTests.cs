using System.Globalization;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd;

/// <summary>A process that gets no CPU for a while does not blame its peers for it.</summary>
public sealed class PausedNodeTests
{
    /// <summary>Longer than the 3 s that a suspicion lasts.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(4.5);

    /// <summary>By the shell's builtin: the program <c>kill</c> is not on every system.</summary>
    static async Task SignalAsync(params string[] arguments) => await Command.OkAsync("sh", ["-c", "kill \"$@\"", "sh", .. arguments]);

    [Fact]
    [SystemTest]
    public async Task A_node_whose_suspicion_expires_while_it_is_stopped_declares_nobody_dead()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var ids = cluster.Nodes.Select(node => node.ProcessId.ToString(CultureInfo.InvariantCulture)).ToArray();
        await SignalAsync("-STOP", ids[1]);
        await LocalCluster.UntilAsync("node-2 is suspected", async () =>
            (await cluster[0].GetAsync("gossip/v1/members"))["members"]!.AsArray().Any(one => (string?)one!["state"] == "Suspect"));
        await SignalAsync("-STOP", ids[0]);
        await Task.Delay(Pause);

        await SignalAsync("-CONT", ids[0], ids[1]);

        await cluster.UntilAllAreAliveAsync();
        await cluster.UntilAtEveryNodeAsync("the stall is logged", node => Task.FromResult(node.Said().Contains("Stalled")));
        await LocalCluster.UntilAsync("the suspicion is logged", () => Task.FromResult(cluster[0].Said().Contains("Suspect at")));
        Assert.All(cluster.Nodes, node => Assert.DoesNotContain("Dead at", node.Said()));
    }
}
