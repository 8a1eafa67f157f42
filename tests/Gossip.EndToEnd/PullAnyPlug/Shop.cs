using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Runtimes.Processes;
using Gossip.Volumes.Replication;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>Three machines with default settings, and a Compose app whose PostgreSQL has a replicated volume.</summary>
sealed class Shop : IAsyncDisposable
{
    public const string Claim = "shop-data";

    const string Token = "0123456789abcdef0123456789abcdef";

    const string Compose = """
        name: shop
        services:
          db:
            image: gossip.internal/postgres:17
            command: postgres -c shared_buffers=16MB -c max_wal_size=48MB -c min_wal_size=32MB
            environment: {POSTGRES_PASSWORD: secret, POSTGRES_DB: shop, POSTGRES_INITDB_ARGS: --data-checksums}
            ports: ["5432:5432"]
            restart: always
            volumes: [data:/var/lib/postgresql/data]
        volumes:
          data:
        """;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-plug-");

    Shop(Link link)
    {
        Link = link;
        string[] all = ["--token-file", PathOf("tokens"), "--docker", "none"];
        string[] joining = [.. all, "--join", link.Machines[0].Address];
        Machines = [.. Enumerable.Range(0, 3).Select(index => new Machine(link, index, directory.FullName, index == 0 ? all : joining))];
    }

    public static string? Obstacle { get; } = Link.Obstacle ?? DatabaseImages.Obstacle
        ?? (ReplicaPrograms.Missing() is [var missing, ..] ? $"needs {missing}: see scripts/install-test-tools" : null);

    public Link Link { get; }
    public Machine[] Machines { get; }

    public string PathOf(string name) => Path.Combine(directory.FullName, name);

    /// <param name="executable">Of the nodes, if it is not this build's.</param>
    public static async Task<Shop> StartAsync(string? executable = null)
    {
        var shop = new Shop(await Link.CreateAsync(3));
        try
        {
            await GossipProgram.MakeKeyAsync(shop.PathOf("key"));
            await File.WriteAllTextAsync(shop.PathOf("tokens"), $"{Token},admin,1,system:masters\n");
            await Command.OkAsync("chmod", "600", shop.PathOf("tokens"));
            foreach (var machine in shop.Machines)
            {
                File.Copy(shop.PathOf("key"), machine.KeyFile);
                machine.Executable = executable ?? machine.Executable;
                await machine.PowerOnAsync();
            }
            await DatabaseImages.WritePostgresAsync(shop.PathOf("postgres.tar"));
            await shop.UseApiAtAsync(shop.Machines[0].Address);
            await shop.UntilAllAreReadyAsync();
            await shop.GossipAsync("image", "push", shop.PathOf("postgres.tar"), "postgres:17");
            return shop;
        }
        catch
        {
            await shop.DisposeAsync();
            throw;
        }
    }

    public static string ComposeWith(string volume) => $"{Compose} {volume}";

    public async Task DeployAsync(string volume = "{driver: replicated, driver_opts: {size: 320m}}")
    {
        await File.WriteAllTextAsync(PathOf("compose.yaml"), ComposeWith(volume));
        await GossipAsync("apply", "--wait", "-f", PathOf("compose.yaml"));
    }

    public async Task UseApiAtAsync(string address) => await File.WriteAllTextAsync(PathOf("kubeconfig"),
        (await GossipProgram.RunAsync("kubeconfig", "--key-file", PathOf("key"), "--server", $"https://{address}:6443")).Output);

    /// <summary>On a laptop beside the machines.</summary>
    public Task<string> GossipAsync(params string[] words) =>
        OutsideAsync(["env", $"KUBECONFIG={PathOf("kubeconfig")}", GossipProgram.Executable, .. words]);

    public Task<string> OutsideAsync(params string[] command) =>
        Command.OkAsync(Link.EnterOutside[0], [.. Link.EnterOutside[1..], .. command]);

    public Task<JsonNode> GetAsync(Machine at, string path) => SendAsync(at, "GET", path);

    public async Task<JsonNode> SendAsync(Machine at, string method, string path) => JsonNode.Parse(await OutsideAsync(
        "curl", "-fsSk", "--noproxy", "*", "-m", "3", "-X", method, "-H", $"Authorization: Bearer {Token}",
        $"https://{at.Address}:6443/{path}"))!;

    public Task UntilAllAreReadyAsync() => UntilAsync("every node sees three ready nodes", async () =>
    {
        foreach (var machine in Machines)
        {
            var conditions = (await GetAsync(machine, "api/v1/nodes"))["items"]!.AsArray()
                .SelectMany(node => node!["status"]!["conditions"]!.AsArray());
            if (conditions.Count(one => (string?)one!["type"] == "Ready" && (string?)one["status"] == "True") != 3) return false;
        }
        return true;
    });

    /// <summary>By the record that the voters have.</summary>
    public async Task<(Machine Owner, Machine? Replica, bool IsInSync)> CopiesAsync(Machine at)
    {
        var leases = (await GetAsync(at, "apis/coordination.k8s.io/v1/namespaces/kube-system/leases"))["items"]!.AsArray();
        var text = leases.SingleOrDefault(lease => $"{lease!["metadata"]!["name"]}".StartsWith("gossip-volume-", StringComparison.Ordinal))
            ?? throw new CommandFailed("the volume has no record yet");
        var record = Core.Volumes.VolumeRecord.Parse((string?)text["metadata"]!["annotations"]!["gossip.dev/state"])!;
        return (Machines.Single(one => one.Name == record.Owner),
            Machines.SingleOrDefault(one => one.Name == record.Replica), record.IsInSync);
    }

    /// <summary>Until every node says so, in the claim's condition too.</summary>
    public async Task<(Machine Owner, Machine Replica)> UntilInSyncAsync()
    {
        (Machine Owner, Machine? Replica, bool IsInSync)[] seen = [];
        await UntilAsync("the volume has two copies in sync", async () =>
        {
            seen = await Task.WhenAll(Machines.Where(machine => machine.IsOn).Select(CopiesAsync));
            var claim = await GetAsync(seen[0].Owner, $"api/v1/namespaces/shop/persistentvolumeclaims/{Claim}");
            return seen[0].IsInSync && seen.Distinct().Count() == 1
                && claim["status"]?["conditions"]?.AsArray().LastOrDefault()?["status"]?.ToString() == "True";
        });
        return (seen[0].Owner, seen[0].Replica!);
    }

    /// <summary>A resync after two faults can take longer than other tests wait.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        for (Exception? last = null; ; await Task.Delay(300))
        {
            try
            {
                if (await holds()) return;
            }
            catch (CommandFailed failed)
            {
                last = failed;
            }
            if (timeout.IsCancellationRequested) throw new TimeoutException($"never came true: {what}", last);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in Machines)
        {
            await machine.PowerOffAsync();
            await ProcessPodRuntime.EndAllAsync(machine.Data);
            if (File.Exists(machine.Log))
                TestContext.Current.TestOutputHelper?.WriteLine(
                    $"--- {machine.Name} ---\n{string.Join('\n', File.ReadLines(machine.Log).TakeLast(150))}");
        }
        await Link.DisposeAsync();
        directory.Delete(recursive: true);
    }
}
