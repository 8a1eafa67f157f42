using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Kubernetes.Tests.Security;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>
/// Prometheus' <c>kubernetes_sd_configs</c>, with the token and the role that its manual gives it. The program is conda-forge's:
/// Debian builds it without them.
/// </summary>
[SystemTest]
public sealed class ServiceDiscoveryTests
{
    const string Program = "prometheus-2.34";

    static readonly string[] Roles = ["endpoints", "ingress", "node", "pod", "service"];

    [Fact]
    public async Task Targets_of_every_role_are_found_and_followed_also_when_another_node_answers()
    {
        Assert.SkipUnless(Kubectl.Has(Program), $"{Program} is not on the PATH: .ci/clients fetches it");
        var keyring = Keyring.Generate();
        var one = await StartAsync(keyring, null, "n1", "web");
        var at = new IPEndPoint(IPAddress.Loopback, one.Url.Port);
        await using var agent = await Agent.StartAsync(one.Url, keyring);
        await agent.UntilAsync(found => Roles.All(role => Names(found, role) == (role == "node" ? "n1" : "web")));

        using (var admin = one.Client(keyring, "admin", Caller.Masters)) await ShareAsync(admin, "more");
        await agent.UntilAsync(found => Roles.All(role => Names(found, role) == (role == "node" ? "n1" : "more web")));

        await one.DisposeAsync();
        await using var other = await StartAsync(keyring, at, "n2", "shop");
        await agent.UntilAsync(found => Roles.All(role => Names(found, role) == (role == "node" ? "n2" : "shop")));
    }

    /// <summary>What targets of a role are called; those that derive from an object begin with its name.</summary>
    static string Names(IEnumerable<JsonObject> targets, string role) => string.Join(' ', targets
        .Where(target => (string)target["job"]! == role)
        .Select(target => (string)target[$"__meta_kubernetes_{role}_name"]!).Except(["kubernetes", "kube-dns"]) // every cluster has them
        .Select(name => name.Split('-')[0]).Distinct().Order(StringComparer.Ordinal));

    static async Task<SecuredApi> StartAsync(Keyring keyring, IPEndPoint? at, string node, string name)
    {
        var api = SecuredApi.Start(new FakeCluster().WithNode(node, "containers"), keyring: keyring, at: at);
        using var admin = api.Client(keyring, "admin", Caller.Masters);
        await PostAsync(admin, "api/v1/namespaces/default/serviceaccounts", """{"metadata": {"name": "prometheus"}}""");
        const string rbac = "apis/rbac.authorization.k8s.io/v1";
        await PostAsync(admin, $"{rbac}/clusterroles", """
            {"metadata": {"name": "prometheus"}, "rules": [
              {"apiGroups": [""], "resources": ["nodes", "services", "endpoints", "pods"], "verbs": ["get", "list", "watch"]},
              {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["get", "list", "watch"]},
              {"apiGroups": ["networking.k8s.io"], "resources": ["ingresses"], "verbs": ["get", "list", "watch"]}]}
            """);
        await PostAsync(admin, $"{rbac}/clusterrolebindings", """
            {"metadata": {"name": "prometheus"},
             "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "prometheus"},
             "subjects": [{"kind": "ServiceAccount", "name": "prometheus", "namespace": "default"}]}
            """);
        await ShareAsync(admin, name);
        return api;
    }

    /// <summary>A pod, a service before it, and an ingress before that.</summary>
    static async Task ShareAsync(HttpClient admin, string name)
    {
        await PostAsync(admin, "api/v1/namespaces/default/pods", """
            {"metadata": {"name": "NAME", "labels": {"app": "NAME"}},
             "spec": {"containers": [{"name": "main", "image": "nginx:1", "ports": [{"containerPort": 80}]}]}}
            """);
        await PostAsync(admin, "api/v1/namespaces/default/services",
            """{"metadata": {"name": "NAME"}, "spec": {"selector": {"app": "NAME"}, "ports": [{"port": 80}]}}""");
        await PostAsync(admin, "apis/networking.k8s.io/v1/namespaces/default/ingresses", """
            {"metadata": {"name": "NAME"}, "spec": {"rules": [{"host": "NAME.example", "http": {"paths": [
              {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "NAME", "port": {"number": 80}}}}]}}]}}
            """);

        Task PostAsync(HttpClient client, string path, string body) =>
            ServiceDiscoveryTests.PostAsync(client, path, body.Replace("NAME", name, StringComparison.Ordinal));
    }

    static async Task PostAsync(HttpClient client, string path, string body)
    {
        using var answer = await client.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));
        Assert.True(answer.StatusCode == HttpStatusCode.Created, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>It discovers, and would scrape once a day.</summary>
    sealed class Agent : IAsyncDisposable
    {
        static readonly TimeSpan Patience = TimeSpan.FromMinutes(1), Look = TimeSpan.FromMilliseconds(200);

        readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-agent-");
        readonly HttpClient http = new();
        readonly StringBuilder said = new();
        Process process = null!;

        public static async Task<Agent> StartAsync(Uri api, Keyring keyring)
        {
            var made = new Agent();
            var security = new ApiSecurity(() => keyring);
            var now = DateTimeOffset.UtcNow;
            var token = new AccountToken("default", "prometheus", "", "", "", [AccountToken.Api], now, now.AddHours(1));
            await made.WriteAsync("token", security.Seal.Sign(token));
            await made.WriteAsync("ca.pem", security.Authorities.Primary.Certificate.ExportCertificatePem());
            var jobs = string.Concat(Roles.Select(role => $$"""
                - job_name: {{role}}
                  kubernetes_sd_configs:
                  - role: {{role}}
                    api_server: {{api}}
                    authorization: {credentials_file: token}
                    tls_config: {ca_file: ca.pem}
                  relabel_configs:
                  - {action: labelmap, regex: __meta_kubernetes_(.+)_name}
                  - {target_label: __address__, replacement: "127.0.0.1:9"}

                """));
            await made.WriteAsync("config.yaml", $"global: {{scrape_interval: 24h}}\nscrape_configs:\n{jobs}");
            made.Launch();
            return made;
        }

        Task WriteAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(folder.FullName, name), text);

        void Launch()
        {
            using var free = new TcpListener(IPAddress.Loopback, 0);
            free.Start();
            var address = free.LocalEndpoint.ToString();
            free.Stop();
            http.BaseAddress = new Uri($"http://{address}");
            process = new Process
            {
                StartInfo = new ProcessStartInfo(Program, ["--config.file=config.yaml", $"--web.listen-address={address}"])
                {
                    WorkingDirectory = folder.FullName, RedirectStandardError = true,
                },
            };
            process.ErrorDataReceived += (_, line) =>
            {
                lock (said) said.AppendLine(line.Data);
            };
            process.Start();
            process.BeginErrorReadLine();
        }

        /// <summary>Looks until its targets are so: it tells nobody when they change.</summary>
        public async Task UntilAsync(Func<JsonObject[], bool> holds)
        {
            using var patience = new CancellationTokenSource(Patience);
            JsonObject[] found = [];
            while (!patience.IsCancellationRequested)
            {
                try
                {
                    var answer = JsonNode.Parse(await http.GetStringAsync("api/v1/targets?state=active", patience.Token))!;
                    found = [.. answer["data"]!["activeTargets"]!.AsArray().Select(target => target!["discoveredLabels"]!.AsObject())];
                    if (holds(found)) return;
                }
                catch (HttpRequestException)
                {
                    if (process.HasExited) break; // else it starts
                }
                await Task.Delay(Look);
            }
            var known = string.Join(", ", Roles.Select(role => $"{role}: {Names(found, role)}"));
            lock (said) Assert.Fail($"it knows {known}, and said\n{said}");
        }

        public async ValueTask DisposeAsync()
        {
            if (!process.HasExited) process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
            http.Dispose();
            folder.Delete(recursive: true);
        }
    }
}
