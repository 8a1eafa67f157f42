using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Node;
using Gossip.Node.Sealing;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Bench.Door;

/// <summary>
/// What TLS, a token and roles cost a client: one node serves its API twice, with users and without, and the same client asks both in
/// turns, so that both meet the same machine.
/// </summary>
static class DoorBench
{
    const int Pods = 1000, Clients = 8;
    static readonly TimeSpan Turn = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var turns = new Option<int>("--turns") { Description = "Of a second each, for either side", DefaultValueFactory = _ => 10 };
        var command = new Command("door", "Requests a second through TLS, a token and roles beside plain HTTP") { turns };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(turns)));
        return command;
    }

    static async Task<int> RunAsync(int turns)
    {
        var keyring = Keyring.Generate();
        await using var node = new GossipNode(Microsoft.Extensions.Options.Options.Create(
            new GossipOptions { Name = "bench", Keyring = keyring, Port = 0, LeaveWithin = TimeSpan.Zero }));
        await node.StartAsync(default);
        var security = new ApiSecurity(() => keyring);
        await using var open = await ApiServer.StartAsync(new KubernetesApi(node.AskAsync, changes: node.ChangesSinceAsync));
        await using var secured = await ApiServer.StartAsync(
            new KubernetesApi(node.AskAsync, changes: node.ChangesSinceAsync, security: security));
        using var plain = new HttpClient { BaseAddress = open.Url };
        await FillAsync(node, plain);
        using var known = ClientOf(security, secured.Url);

        var get = await CompareAsync(plain, known, "/api/v1/namespaces/default/configmaps/one", turns);
        var list = await CompareAsync(plain, known, "/api/v1/namespaces/default/pods", turns);
        Print("GET of one object", get);
        Print($"LIST of {Pods} pods", list);
        await node.StopAsync(default);
        return 0;
    }

    /// <summary>A ConfigMap, pods that nobody runs, and an account that may read them.</summary>
    static async Task FillAsync(GossipNode node, HttpClient client)
    {
        const string core = "/api/v1/namespaces/default";
        var value = Encoding.UTF8.GetBytes($"\"{new string('x', 300)}\"");
        await node.AskAsync(new CreateObject(new ObjectName("ConfigMap", "default", "one"), "v1", [new ObjectField("data.value", value)]));
        await PostAsync($"{core}/serviceaccounts", """{"metadata": {"name": "robot"}}""");
        await PostAsync("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", """
            {"metadata": {"name": "robots"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"},
             "subjects": [{"kind": "ServiceAccount", "name": "robot", "namespace": "default"}]}
            """);
        await PostAsync("/apis/apps/v1/namespaces/default/replicasets", """
            {"metadata": {"name": "many"}, "spec": {"replicas": PODS, "selector": {"matchLabels": {"app": "many"}},
             "template": {"metadata": {"labels": {"app": "many"}}, "spec": {"runtimeClassName": "process",
              "schedulingGates": [{"name": "bench"}], "containers": [{"name": "main", "command": ["sleep", "1000"]}]}}}}
            """.Replace("PODS", Pods.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));

        async Task PostAsync(string path, string body)
        {
            using var answer = await client.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));
            if (!answer.IsSuccessStatusCode) throw new InvalidOperationException(await answer.Content.ReadAsStringAsync());
        }
    }

    static HttpClient ClientOf(ApiSecurity security, Uri url)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = security.Authorities.Policy();
        var now = DateTimeOffset.UtcNow;
        var token = security.Seal.Sign(new AccountToken("default", "robot", "", "", "", [AccountToken.Api], now, now.AddHours(1)));
        var client = new HttpClient(handler) { BaseAddress = url };
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return client;
    }

    static async Task<(double Plain, double Known, double Ratio)> CompareAsync(HttpClient plain, HttpClient known, string path, int turns)
    {
        List<double> before = [], now = [], ratios = [];
        for (var turn = -2; turn < turns; turn++) // the first two pay for compilation and handshakes
        {
            var (one, other) = (await RateAsync(plain, path), await RateAsync(known, path));
            if (turn < 0) continue;
            before.Add(one);
            now.Add(other);
            ratios.Add(other / one);
        }
        return (Median(before), Median(now), Median(ratios));
    }

    /// <returns>Requests a second.</returns>
    static async Task<double> RateAsync(HttpClient client, string path)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
        {
            var count = 0;
            for (; clock.Elapsed < Turn; count++)
            {
                using var answer = await client.GetAsync(path);
                answer.EnsureSuccessStatusCode();
            }
            return count;
        }));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }

    static void Print(string what, (double Plain, double Known, double Ratio) found) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{what,-20} plain {found.Plain,7:F0}/s, with users {found.Known,7:F0}/s: {found.Ratio:F2} times (median of turns)"));

    static double Median(List<double> values)
    {
        values.Sort();
        return values[values.Count / 2];
    }
}
