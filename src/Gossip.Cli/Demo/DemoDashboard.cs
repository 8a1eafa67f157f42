using Gossip.Cli.Client;
using Gossip.Dashboard.Loopback;

namespace Gossip.Cli.Demo;

/// <summary>Lets the dashboard's visitor kill and start the demo's nodes. The page is served through whichever still runs.</summary>
sealed class DemoDashboard : IDisposable
{
    readonly DemoCluster cluster;
    readonly SemaphoreSlim oneAtATime = new(1);
    DemoNode serving = null!;
    volatile DashboardLink link = null!;

    DemoDashboard(DemoCluster cluster) => this.cluster = cluster;

    public static async Task RunAsync(DemoCluster cluster, DashboardHost host, CancellationToken stop)
    {
        using var demo = new DemoDashboard(cluster);
        await demo.ServeThroughAsync(cluster.Survivors.First());
        await host.RunAsync(demo.FindNode, demo.PowerAsync, stop);
        await demo.oneAtATime.WaitAsync(CancellationToken.None); // A node that is starting must be in the list before all are stopped.
    }

    public void Dispose() => oneAtATime.Dispose();

    NodeLink FindNode() => link.Current();

    async Task ServeThroughAsync(DemoNode node) =>
        (serving, link) = (node, new DashboardLink(new Uri(await node.Ready), cluster.NewCredentials));

    async Task<string?> PowerAsync(string name, bool isOn)
    {
        await oneAtATime.WaitAsync();
        try
        {
            if (cluster.Nodes.Find(node => node.Name == name) is not { } node) return $"The demo has no node named '{name}'.";
            if (isOn && node.IsLost) await cluster.RestartAsync(node);
            return isOn || node.IsLost ? null : await KillAsync(node);
        }
        catch (CliFailure failed)
        {
            return string.Join(" ", failed.Details.Prepend(failed.Message));
        }
        finally
        {
            oneAtATime.Release();
        }
    }

    async Task<string?> KillAsync(DemoNode node)
    {
        if (cluster.Survivors.FirstOrDefault(other => other != node) is not { } next)
            return $"{node.Name} is the last node, and this page needs one. Start another first.";
        if (serving == node) await ServeThroughAsync(next);
        await node.LoseAsync();
        return null;
    }
}
