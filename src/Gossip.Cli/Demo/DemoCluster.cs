using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Node;
using Gossip.Runtimes.Processes;

namespace Gossip.Cli.Demo;

/// <summary>
/// The demo's machines, and one folder for all that they write. Nothing of them stays: a demo that is killed takes its nodes with it
/// (<see cref="InputEnd"/>), and the next one removes its folder.
/// </summary>
sealed class DemoCluster : IAsyncDisposable
{
    readonly TemporaryFolder folder;
    readonly List<NodeClient> clients = [];
    readonly Keyring key = Keyring.Generate();
    readonly ApiCredentials credentials;
    string[] isolation = [];
    int firstPort;

    DemoCluster(TemporaryFolder folder) => (this.folder, credentials) = (folder, ApiCredentials.Of(key));

    public List<DemoNode> Nodes { get; } = [];

    /// <summary>Apart from the nodes' own, since only a demo knows how its folder is laid out.</summary>
    static string Parent => $"{TemporaryFolder.DefaultParent}-demo";

    public int NextPort => firstPort == 0 || firstPort + Nodes.Count > ushort.MaxValue ? FreePorts.Take() : firstPort + Nodes.Count;

    string KeyFile => Path.Combine(folder.Path, "key");

    public IEnumerable<DemoNode> Survivors => Nodes.Where(node => !node.IsLost);

    /// <param name="firstPort">Of the nodes' gossip ports; 0 lets the system choose free ones.</param>
    public static async Task<DemoCluster> StartAsync(int size, int firstPort, int ssdNode)
    {
        DemoCluster? cluster = null;
        try
        {
            foreach (var killed in TemporaryFolder.TakeAbandoned(Parent)) await EndAsync(killed);
            cluster = new DemoCluster(TemporaryFolder.Create(Parent, "demo")) { firstPort = firstPort };
            OwnerOnly.Write(cluster.KeyFile, cluster.key.Reveal());
            var ports = firstPort == 0 ? FreePorts.Take(size) : [.. Enumerable.Range(firstPort, size)];
            if (ProcessPodRuntime.Obstacle(ProcessIsolation.None) is null && ProcessPodRuntime.Obstacle() is { } problem)
            {
                // The demo runs only its own programs, so it can do without.
                Output.Note($"warning: the demo's pods run without isolation: {problem}");
                cluster.isolation = ["--process-isolation", "none"];
            }
            for (var i = 0; i < size; i++)
            {
                string[] label = i == ssdNode ? ["--label", "disk=ssd"] : [];
                // The demo kills the singleton's host, and a pod needs the node with the label to survive.
                cluster.Add(ports[i], ports[0], hostsApp: i != ssdNode, label);
            }
            return cluster;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            if (cluster is not null) await cluster.DisposeAsync();
            throw new CliFailure(
                $"the demo cannot start in {Path.GetTempPath()}: {fault.Message}. Free some space, or set TMPDIR to another directory");
        }
    }

    public DemoNode Add(int port, int seedPort, bool hostsApp, params string[] more)
    {
        Nodes.Add(DemoNode.Start($"node-{Nodes.Count + 1}", folder.Path, KeyFile, port, seedPort, hostsApp, [.. more, .. isolation]));
        return Nodes[^1];
    }

    public async Task<NodeClient> ClientOfAsync(DemoNode node)
    {
        var client = new NodeClient(await node.Ready, TimeSpan.FromSeconds(3), credentials) { WarnsAboutSleep = false };
        clients.Add(client);
        return client;
    }

    public ApiCredentials NewCredentials() => ApiCredentials.Of(key);

    /// <summary>Starts a lost node again, and waits until it listens.</summary>
    public async Task RestartAsync(DemoNode lost)
    {
        await lost.DisposeAsync();
        var node = Nodes[Nodes.IndexOf(lost)] = lost.StartAgain();
        try
        {
            await node.Ready;
        }
        catch (CliFailure)
        {
            await node.LoseAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients) client.Dispose();
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        await EndAsync(folder);
    }

    /// <summary>Ends what still runs from a demo's folder, and removes it; the folder above as well when no other demo is in it.</summary>
    static async Task EndAsync(TemporaryFolder folder)
    {
        await ProcessPodRuntime.EndAllAsync(folder.Path);
        if (!folder.Remove()) Output.Note($"cannot delete all of {folder.Path}; the next demo tries again");
        try
        {
            Directory.Delete(Parent);
        }
        catch (IOException)
        {
            // Another demo is in it.
        }
    }
}
