using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api;
using Gossip.Node;
using Gossip.Node.Sealing;

namespace Gossip.Bench.Lease;

/// <summary>
/// What a strong write costs: one client renews a Lease again and again through one of three nodes, each time on condition of the version
/// before. Beside it, in turns, the same client does the same with three etcds, if there is one. All on loopback and one disk.
/// </summary>
static class LeaseBench
{
    const int WritesATurn = 50;

    public static Command Create()
    {
        var turns = new Option<int>("--turns")
        {
            Description = $"Of {WritesATurn} writes each, for either side", DefaultValueFactory = _ => 20,
        };
        var etcd = new Option<string>("--etcd")
        {
            Description = "The program; nothing stands beside it when it is not there", DefaultValueFactory = _ => "etcd",
        };
        var command = new Command("lease", "How long a conditional write of a Lease takes with three voters, beside three etcds")
        {
            turns, etcd,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(turns), parsed.GetValue(etcd)!));
        return command;
    }

    static async Task<int> RunAsync(int turns, string program)
    {
        await using var gossip = await GossipSide.StartAsync();
        using var etcd = await EtcdSide.StartAsync(program);
        List<double> ours = [], theirs = [];
        for (var turn = -2; turn < turns; turn++) // the first two pay for compilation
        {
            var (one, other) = (await TurnAsync(gossip.WriteAsync), etcd is null ? [] : await TurnAsync(etcd.WriteAsync));
            if (turn < 0) continue;
            ours.AddRange(one);
            theirs.AddRange(other);
        }
        Print("Gossip, three voters", ours);
        if (etcd is null) Console.WriteLine($"no program {program}: nothing beside it");
        else Print("etcd, three members", theirs);
        return 0;
    }

    /// <returns>Milliseconds of each write.</returns>
    static async Task<double[]> TurnAsync(Func<Task> write)
    {
        var took = new double[WritesATurn];
        for (var i = 0; i < took.Length; i++)
        {
            var clock = Stopwatch.GetTimestamp();
            await write();
            took[i] = Stopwatch.GetElapsedTime(clock).TotalMilliseconds;
        }
        return took;
    }

    static void Print(string what, List<double> took)
    {
        took.Sort();
        var (median, most) = (took[took.Count / 2], took[took.Count * 99 / 100]);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{what,-22} {took.Count} writes: p50 {median:F1} ms, p99 {most:F1} ms"));
    }

    internal static async Task<JsonNode> SendAsync(HttpClient client, HttpMethod method, string path, JsonNode body)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using var answer = await client.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode ? JsonNode.Parse(text)! : throw new InvalidOperationException(text);
    }

    /// <summary>Three nodes in this process.</summary>
    sealed class GossipSide(List<GossipNode> nodes, ApiServer server) : IAsyncDisposable
    {
        const string Leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

        readonly HttpClient client = new() { BaseAddress = server.Url };
        JsonNode lease = new JsonObject { ["metadata"] = new JsonObject { ["name"] = "bench" }, ["spec"] = new JsonObject() };
        int number;

        public static async Task<GossipSide> StartAsync()
        {
            var keyring = Keyring.Generate();
            var nodes = new List<GossipNode>();
            for (var i = 0; i < 3; i++)
            {
                var options = new GossipOptions
                {
                    Name = $"n{i}", Keyring = keyring, BindAddress = "127.0.0.1", Port = 0, Timings = NodeTimings.Local,
                    LeaveWithin = TimeSpan.Zero,
                };
                if (i > 0) options.Seeds.Add($"127.0.0.1:{nodes[0].Address.Port}");
                nodes.Add(new GossipNode(Microsoft.Extensions.Options.Options.Create(options)));
                await nodes[i].StartAsync(default);
            }
            while (await nodes[2].AskAsync(new ChangeVoters([], [])) is not VotersAre { Names.Length: 3 }) await Task.Delay(100);
            return new GossipSide(nodes, await ApiServer.StartAsync(new KubernetesApi(nodes[2].AskAsync)));
        }

        public async Task WriteAsync()
        {
            lease["spec"]!["holderIdentity"] = (++number).ToString(CultureInfo.InvariantCulture);
            lease = number == 1
                ? await SendAsync(client, HttpMethod.Post, Leases, lease)
                : await SendAsync(client, HttpMethod.Put, $"{Leases}/bench", lease);
        }

        public async ValueTask DisposeAsync()
        {
            client.Dispose();
            await server.DisposeAsync();
            foreach (var node in nodes) await node.StopAsync(default);
        }
    }
}
