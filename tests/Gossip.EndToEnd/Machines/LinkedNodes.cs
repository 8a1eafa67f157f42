using System.Text.Json.Nodes;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd.Machines;

/// <summary>Nodes that a test starts one by one, on the machines of a <see cref="Link"/> or behind them.</summary>
public sealed class LinkedNodes(Link link) : IAsyncDisposable
{
    public const string Api = "http://127.0.0.1:8080";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-linked-");
    readonly List<NodeProcess> started = [];
    readonly List<NetworkNamespace> hidden = [];

    public string KeyFile => Path.Combine(folder.FullName, "key");
    public string OtherKeyFile => Path.Combine(folder.FullName, "second.key");

    public bool HasTls { get; set; }

    public static async Task<LinkedNodes> CreateAsync(Link link)
    {
        var nodes = new LinkedNodes(link);
        await GossipProgram.MakeKeyAsync(nodes.KeyFile);
        await GossipProgram.MakeKeyAsync(nodes.OtherKeyFile);
        return nodes;
    }

    /// <summary>Turns a machine of the link into a home router, and returns a machine behind it. It always has the same address.</summary>
    /// <param name="isSymmetric">The router takes a random public port for each destination.</param>
    public async Task<NetworkNamespace> AddBehindNatAsync(int machine, bool isSymmetric)
    {
        var router = link.Machines[machine];
        var inside = await NetworkNamespace.CreateAsync($"{router.Name}in", "192.168.1.2");
        hidden.Add(inside);
        await Command.OkAsync("ip", "-n", router.Name, "link", "add", "lan", "type", "veth", "peer", "name", "eth0", "netns", inside.Name);
        await router.RunAsync("sh", "-ec", $$"""
            ip address add 192.168.1.1/24 dev lan
            ip link set lan up
            echo 1 >/proc/sys/net/ipv4/ip_forward
            nft 'add table ip home
                add chain ip home out { type nat hook postrouting priority 100; }
                add rule ip home out oifname eth0 masquerade {{(isSymmetric ? "fully-random" : "")}}
                add chain ip home in { type filter hook input priority 0; policy drop; }
                add chain ip home through { type filter hook forward priority 0; }
                add rule ip home through iifname eth0 ct state new drop'
            """);
        await inside.RunAsync(
            "sh", "-ec", "ip address add 192.168.1.2/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.1.1");
        return inside;
    }

    public async Task<NodeProcess> StartAsync(string name, NetworkNamespace machine, params string[] more)
    {
        var data = Path.Combine(folder.FullName, name);
        string[] words =
        [
            "run", "--name", name, "--data", data, "--network", "none", "--docker", "none", "--process-isolation", "none",
            .. HasTls ? [] : (string[])["--insecure-api"],
            .. more.Contains("--key-file") ? [] : (string[])["--key-file", KeyFile], .. more,
        ];
        var node = NodeProcess.Launch(new NodeSetup(name, data, KeyFile, 7373, 7373, []) { Words = words }, machine.Around);
        lock (started) started.Add(node);
        await node.UntilReadyAsync();
        return node;
    }

    public static async Task<JsonNode> GetAsync(NetworkNamespace machine, string path) =>
        JsonNode.Parse(await machine.Browser.GetStringAsync($"{Api}/{path}"))!;

    public static async Task<JsonNode[]> AliveAsync(NetworkNamespace machine) =>
    [
        .. (await GetAsync(machine, "gossip/v1/members"))["members"]!.AsArray().OfType<JsonNode>()
            .Where(member => (string?)member["state"] == "Alive"),
    ];

    public static async Task UntilAliveAsync(int count, params IEnumerable<NetworkNamespace> machines)
    {
        foreach (var machine in machines)
            await LocalCluster.UntilAsync($"{machine.Name} sees {count} alive", async () => (await AliveAsync(machine)).Length == count);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in started) await node.DisposeAsync();
        await ProcessPodRuntime.EndAllAsync(folder.FullName);
        foreach (var machine in hidden) await machine.DisposeAsync();
        folder.Delete(recursive: true);
    }
}
