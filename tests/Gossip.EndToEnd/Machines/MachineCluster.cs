using System.Text.Json.Nodes;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// A node on each of some machines that share a link, as root and with the kernel's network. They have the default timings: by the local
/// profile a node that gets no cpu for a second is dead, and its routes and connections go.
/// </summary>
public sealed class MachineCluster : IAsyncDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-machines-");
    readonly List<NodeProcess> everStarted = [];
    readonly NodeProcess[] nodes;
    string[] asAdmin = [];

    MachineCluster(Link link) => (Link, nodes) = (link, new NodeProcess[link.Machines.Count]);

    public Link Link { get; }

    /// <summary>A place for the test's own files, which goes with the cluster.</summary>
    public string Folder => folder.FullName;

    public IReadOnlyList<NodeProcess> Nodes => nodes;

    /// <param name="more">Further arguments of the node on that machine.</param>
    /// <param name="apart">Names of nodes that cannot meet yet; null for nodes that do.</param>
    /// <param name="earlier">Changes each node's setup, to run an earlier release.</param>
    /// <param name="hasUsers">The API has TLS and RBAC, and gives pods tokens.</param>
    public static async Task<MachineCluster> StartAsync(
        Link link, Func<int, string[]>? more = null, string network = "kernel", string[]? apart = null,
        Func<NodeSetup, NodeSetup>? earlier = null, bool hasUsers = false)
    {
        var cluster = new MachineCluster(link);
        try
        {
            var key = Path.Combine(cluster.Folder, "key");
            await GossipProgram.MakeKeyAsync(key);
            if (hasUsers) await cluster.WriteKubeconfigAsync(key);
            for (var i = 0; i < cluster.nodes.Length; i++)
            {
                var (name, data) = (apart?[i] ?? $"node-{i + 1}", Path.Combine(cluster.Folder, $"node-{i + 1}"));
                string[] words =
                [
                    "run", "--name", name, "--data", data, "--key-file", key, "--cluster", "machines",
                    "--bind", link.Machines[i].Address, "--join", $"{link.Machines[0].Address}:7373", "--cpu", "4", "--memory", "8Gi",
                    "--network", network, .. hasUsers ? [] : (string[])["--insecure-api"], .. more?.Invoke(i) ?? ["--docker", "none"],
                ];
                var setup = new NodeSetup(name, data, key, 7373, 7373, []) { Words = words };
                await cluster.StartAsync(i, earlier?.Invoke(setup) ?? setup);
            }
            await LocalCluster.UntilAsync("every node knows the others", async () => apart is not null
                || (await cluster.GetAsync(cluster.nodes.Length - 1, "api/v1/nodes"))["items"]!.AsArray().Count == cluster.nodes.Length);
            for (var i = 0; apart is null && i < cluster.nodes.Length; i++)
                await LocalCluster.UntilAsync(
                    "all take pods", async () => LocalCluster.NoneIsStarting(await cluster.GetAsync(i, "gossip/v1/members")));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    async Task WriteKubeconfigAsync(string key)
    {
        var file = Path.Combine(Folder, "kubeconfig");
        await File.WriteAllTextAsync(file, (await GossipProgram.RunAsync(
            GossipProgram.With(["kubeconfig", "--key-file", key, "--server", "https://127.0.0.1:8080"]))).Output);
        asAdmin = ["--kubeconfig", file];
    }

    /// <summary>Starts a killed node again, on its own machine and data.</summary>
    public Task RestartAsync(int node) => StartAsync(node, nodes[node].Setup);

    /// <summary>Stops a node and starts it with other arguments, while its pods run on.</summary>
    public async Task RestartAsync(int node, Func<IReadOnlyList<string>, IEnumerable<string>> words)
    {
        await nodes[node].StopAsync();
        await StartAsync(node, nodes[node].Setup with { Words = [.. words(nodes[node].Setup.Words!)] });
    }

    /// <summary>Stops a node of an earlier release and starts this build on its data.</summary>
    public async Task UpgradeAsync(int node, params string[] moreWords)
    {
        await nodes[node].StopAsync();
        await StartAsync(node, nodes[node].Setup with { Release = null, Words = [.. nodes[node].Setup.Words!, .. moreWords] });
    }

    /// <summary>Stops a node and starts an earlier release on its data.</summary>
    public async Task RollBackAsync(int node, string release)
    {
        await nodes[node].StopAsync();
        await StartAsync(node, nodes[node].Setup with { Release = release });
    }

    async Task StartAsync(int node, NodeSetup setup)
    {
        everStarted.Add(nodes[node] = NodeProcess.Launch(setup, Link.Machines[node].Around));
        await nodes[node].UntilReadyAsync();
    }

    /// <summary>Asks that machine's own API.</summary>
    public async Task<JsonNode> GetAsync(int machine, string path) => JsonNode.Parse(asAdmin.Length > 0
        ? await KubectlAsync(machine, "get", "--raw", $"/{path}")
        : await Link.Machines[machine].Browser.GetStringAsync($"http://127.0.0.1:8080/{path}"))!;

    /// <summary>The ready pods of the default namespace, in order of node. (An address says only that a pod's network is there.)</summary>
    public async Task<ReadyPod[]> ReadyPodsAsync() =>
    [
        .. (await GetAsync(0, "api/v1/namespaces/default/pods"))["items"]!.AsArray()
            .Where(pod => pod!["status"]?["conditions"]?.AsArray()
                .Any(one => one!["type"]!.GetValue<string>() == "Ready" && one["status"]!.GetValue<string>() == "True") == true)
            .Select(pod => new ReadyPod(
                pod!["metadata"]!["name"]!.GetValue<string>(), pod["spec"]!["nodeName"]!.GetValue<string>(),
                pod["status"]!["podIP"]!.GetValue<string>()))
            .OrderBy(pod => pod.Node, StringComparer.Ordinal),
    ];

    public async Task CreateAsync(string manifest, int machine = 0)
    {
        var file = Path.Combine(Folder, $"{Guid.NewGuid():N}.yaml");
        await File.WriteAllTextAsync(file, manifest);
        await KubectlAsync(machine, "create", "--validate=false", "-f", file);
    }

    /// <summary>kubectl, on that machine.</summary>
    public Task<string> KubectlAsync(int machine, params string[] words) =>
        Link.Machines[machine].RunAsync(["kubectl", "--cache-dir", Path.Combine(Folder, "kubectl"), .. asAdmin, .. words]);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in everStarted) await node.DisposeAsync();
        await ProcessPodRuntime.EndAllAsync(Folder);
        folder.Delete(recursive: true);
    }
}

/// <summary>A pod whose containers run.</summary>
public readonly record struct ReadyPod(string Name, string Node, string Ip);
