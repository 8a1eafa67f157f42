using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers.Convergence;

/// <summary><c>gossip run</c> processes, used through their API with TLS and a token. A write creates a ConfigMap.</summary>
sealed class GossipCluster : PeerCluster
{
    const string ConfigMaps = "api/v1/namespaces/default/configmaps";

    readonly string executable, directory, token = RandomNumberGenerator.GetHexString(32);
    readonly string[] flags;
    readonly int[] ports, apiPorts;
    CancellationTokenSource watches = new();
    HttpClient http;

    public GossipCluster(BenchRun run, int size, string executable, string[] flags) : base(run, size)
    {
        (this.executable, this.flags, directory) = (executable, flags, run.NewDirectory());
        (ports, apiPorts, http) = (FreePorts.Take(size), FreePorts.Take(size), Connect());
        WriteSecret("key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        WriteSecret("tokens", $"{token},bench,bench,system:masters");
        run.OnDispose(Disconnect);
    }

    public override async Task<int> CountMembersAsync(int node)
    {
        try
        {
            var response = await GetAsync(node, "gossip/v1/members");
            return response["members"]!.AsArray().Count(member => (string?)member!["state"] is "Alive" or "Suspect");
        }
        catch (HttpRequestException)
        {
            return 0;
        }
    }

    public override async Task WatchAsync(int node, Action<int> seen)
    {
        var events = new StreamReader(await http.GetStreamAsync(Url(node, $"{ConfigMaps}?watch=true")));
        _ = ReadAsync(watches.Token);

        async Task ReadAsync(CancellationToken cancel)
        {
            using (events)
                while (await events.ReadLineAsync(cancel) is { } line)
                    if ((string?)JsonNode.Parse(line)!["object"]!["metadata"]!["name"] is ['w', '-', .. var number])
                        seen(int.Parse(number));
        }
    }

    public override Task WriteAsync(int node, int number) => CreateAsync(node, $"w-{number}");

    /// <summary>Creates objects, and returns when every node has them all.</summary>
    public async Task StoreAsync(int count)
    {
        await Parallel.ForAsync(0, count, async (number, _) => await CreateAsync(0, $"stored-{number}"));
        for (var (node, clock) = (0, Stopwatch.StartNew()); node < Size; node++)
            while ((await GetAsync(node, ConfigMaps))["items"]!.AsArray().Count(IsStored) < count)
            {
                if (clock.Elapsed > TimeSpan.FromMinutes(2)) throw new TimeoutException($"node {node} lacks objects after two minutes");
                await Task.Delay(500);
            }

        static bool IsStored(JsonNode? item) => ((string)item!["metadata"]!["name"]!).StartsWith("stored-", StringComparison.Ordinal);
    }

    public override void Disconnect()
    {
        watches.Cancel();
        http.Dispose();
        (watches, http) = (new CancellationTokenSource(), Connect());
    }

    protected override ProcessStartInfo Command(int node)
    {
        string[] join = node == 0 ? [] : ["--join", $"127.0.0.1:{ports[0]}"];
        return new ProcessStartInfo(executable,
        [
            "run", "--name", $"n{node}", "--port", $"{ports[node]}", "--api", $"127.0.0.1:{apiPorts[node]}", "--data", $"n{node}",
            "--key-file", "key", "--token-file", "tokens", "--docker", "none", .. join, .. flags,
        ])
        { WorkingDirectory = directory };
    }

    async Task CreateAsync(int node, string name)
    {
        var body = $$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"{{{name}}}"},"data":{"v":"{{{Value()}}}"}}""";
        using var response = await http.PostAsync(Url(node, ConfigMaps), new StringContent(body, Encoding.UTF8, "application/json"));
        if (!response.IsSuccessStatusCode) throw new IOException($"node {node}: {await response.Content.ReadAsStringAsync()}");
    }

    async Task<JsonNode> GetAsync(int node, string path) => JsonNode.Parse(await http.GetByteArrayAsync(Url(node, path)))!;

    string Url(int node, string path) => $"https://127.0.0.1:{apiPorts[node]}/{path}";

    HttpClient Connect()
    {
        // The network namespace has nothing but these nodes.
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        handler.SslOptions.CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust };
        return new HttpClient(handler) { DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", token) } };
    }

    void WriteSecret(string name, string line)
    {
        var path = Path.Combine(directory, name);
        File.WriteAllText(path, line + "\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
