using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Metrics;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd;

/// <summary>A real Prometheus scrapes real nodes with TLS and RBAC. It is conda-forge's: Debian's cannot discover Kubernetes.</summary>
[SystemTest]
public sealed class PrometheusTests : IAsyncDisposable
{
    const string Prometheus = "prometheus-2.34";

    /// <summary>The account has the rights that the community's chart gives its own.</summary>
    const string Manifests = """
        apiVersion: v1
        kind: List
        items:
        - {apiVersion: v1, kind: ServiceAccount, metadata: {name: chart}}
        - apiVersion: rbac.authorization.k8s.io/v1
          kind: ClusterRole
          metadata: {name: chart}
          rules:
          - {apiGroups: [""], resources: [nodes, nodes/proxy, nodes/metrics], verbs: [get, list, watch]}
          - {nonResourceURLs: [/metrics], verbs: [get]}
        - apiVersion: rbac.authorization.k8s.io/v1
          kind: ClusterRoleBinding
          metadata: {name: chart}
          roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: chart}
          subjects: [{kind: ServiceAccount, name: chart, namespace: default}]
        - apiVersion: v1
          kind: PersistentVolumeClaim
          metadata: {name: data}
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
        - apiVersion: v1
          kind: Pod
          metadata: {name: work}
          spec:
            runtimeClassName: process
            nodeName: node-2
            terminationGracePeriodSeconds: 0
            volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
            containers:
            - {name: spin, command: [sh, -c, "while :; do :; done"], resources: {limits: {cpu: 50m}}}
            - name: grow
              command: [sh, -c, "[ -e /data/once ] && exec sleep 1000; touch /data/once; exec tail /dev/zero"]
              resources: {limits: {memory: 24Mi}}
              volumeMounts: [{name: data, mountPath: /data}]
        """;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-prometheus-");
    readonly List<NodeProcess> nodes = [];
    readonly List<Process> programs = [];
    readonly HttpClient prometheus = new();

    public async ValueTask DisposeAsync()
    {
        foreach (var program in programs) await StopAsync(program);
        foreach (var node in nodes) await node.DisposeAsync();
        prometheus.Dispose();
        await ProcessPodRuntime.EndAllAsync(directory.FullName);
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task The_manuals_jobs_and_the_charts_see_each_container_once_and_top_sees_the_whole_machine()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && OperatingSystem.IsLinux(), "limits and OOM kills need root on Linux");
        Assert.SkipUnless(Kubectl.Has(Prometheus) && Kubectl.Has("promtool"), "Prometheus is not on the PATH: .ci/clients fetches it");
        await StartNodesAsync();
        await File.WriteAllTextAsync(PathOf("manifests.yaml"), Manifests);
        await ShellAsync($"""
            kubectl create --validate=false -f manifests.yaml
            kubectl create token chart > chart-token
            {MetricsManual.Block("Prometheus outside the cluster", "sh")}
            """);
        await StartPrometheusAsync();

        await AssertTopSeesABusyProcessAsync();
        await UntilAsync("count(up == 1) == 11");
        foreach (var jobs in (string[])["gossip-nodes", "direct.*", "proxy.*"])
        {
            await UntilAsync($$"""count(container_cpu_usage_seconds_total{job=~"{{jobs}}", image!="", pod="work"}) == 2""");
            await UntilAsync($$"""count(gossip_members{job=~"{{jobs}}"} == 2) == 2""");
        }
        await UntilAsync("""container_cpu_cfs_throttled_seconds_total{container="spin", node="node-2"} > 0""");
        await UntilAsync("""container_oom_events_total{container="grow"} == 1 and on (id) container_memory_rss > 0""");
        await UntilAsync("""kube_pod_container_status_last_terminated_reason{container="grow", reason="OOMKilled"}""");
        await UntilAsync("""container_network_transmit_packets_total{pod="work", container=""}""");
        await UntilAsync("""kubelet_volume_stats_used_bytes{namespace="default", persistentvolumeclaim="data"} > 0""");
        await ShellAsync("""
            for path in /metrics /metrics/state /api/v1/nodes/node-2/proxy/metrics/cadvisor /api/v1/nodes/node-2/proxy/metrics/resource; do
              kubectl get --raw $path > scraped
              promtool check metrics < scraped
            done
            """);
    }

    /// <summary>The pods are held to 50m, so the rest is no pod's.</summary>
    async Task AssertTopSeesABusyProcessAsync()
    {
        var busy = Start("sh", "-c", "while :; do :; done");
        await LocalCluster.UntilAsync("both nodes show a busy core", async () => (await ShellAsync("kubectl top nodes --no-headers"))
            .Split('\n').Count(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, [.. var cpu, 'm'], ..]
                && int.Parse(cpu, CultureInfo.InvariantCulture) > 800) == 2);
        busy.Kill();
    }

    async Task StartNodesAsync()
    {
        await GossipProgram.MakeKeyAsync(PathOf("key"));
        var ports = FreePorts.Take(2);
        foreach (var (port, name) in ports.Zip((string[])["node-1", "node-2"]))
            nodes.Add(NodeProcess.Launch(new(name, PathOf(name), PathOf("key"), port, ports[0], []) { HasUsers = true, Profile = "lan" }));
        await Task.WhenAll(nodes.Select(node => node.UntilReadyAsync()));
        await ShellAsync($"'{GossipProgram.Executable}' kubeconfig --merge --key-file key --server https://{AddressOf(0)}");
    }

    /// <summary>Older charts scrape the nodes through the API's proxy, and current ones at the address that discovery gives.</summary>
    async Task StartPrometheusAsync()
    {
        const string Account = "authorization: {credentials_file: chart-token}, tls_config: {ca_file: ca.crt}";
        var discovered = $$"""scheme: https, {{Account}}, kubernetes_sd_configs: [{role: node, api_server: "https://{{AddressOf(0)}}", """
            + $$"""{{Account}}}]""";
        var chart = ((string[])["/metrics", "/metrics/cadvisor"]).Select(path => $$"""
            - {job_name: direct{{path}}, metrics_path: {{path}}, {{discovered}}}
            - {job_name: proxy{{path}}, {{discovered}}, relabel_configs: [{target_label: __address__, replacement: "{{AddressOf(0)}}"},
                {source_labels: [__meta_kubernetes_node_name], target_label: __metrics_path__,
                 replacement: /api/v1/nodes/$1/proxy{{path}}}]}

            """);
        var manual = MetricsManual.Block("Prometheus outside the cluster", "yaml").Replace("30s", "2s", StringComparison.Ordinal)
            .Replace("10.0.0.5:6443", AddressOf(0), StringComparison.Ordinal)
            .Replace("10.0.0.6:6443", AddressOf(1), StringComparison.Ordinal);
        await File.WriteAllTextAsync(PathOf("prometheus.yml"), manual + string.Concat(chart));
        await File.WriteAllTextAsync(PathOf("rules.yml"), MetricsManual.Block("Alert rules", "yaml"));
        prometheus.BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}");
        Start(Prometheus, $"--web.listen-address={prometheus.BaseAddress.Authority}", "--log.level=error");
    }

    Task UntilAsync(string query) => LocalCluster.UntilAsync(query, async () =>
        JsonNode.Parse(await prometheus.GetStringAsync($"api/v1/query?query={Uri.EscapeDataString(query)}"))!["data"]!["result"]
            is JsonArray { Count: > 0 });

    /// <summary>The manual's commands need a kubectl that has <c>create token</c>.</summary>
    Task<string> ShellAsync(string script) => Command.OkAsync("sh", "-ec", $$"""
        cd '{{directory.FullName}}'
        export HOME="$PWD" KUBECONFIG="$PWD/kubeconfig"
        kubectl() { kubectl-1.32 "$@"; }
        {{script}}
        """);

    Process Start(string program, params string[] arguments)
    {
        programs.Add(TestProcess.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = directory.FullName })!);
        return programs[^1];
    }

    static async Task StopAsync(Process program)
    {
        program.Kill();
        await program.WaitForExitAsync();
        program.Dispose();
    }

    string AddressOf(int node) => nodes[node].Api.BaseAddress!.Authority;

    string PathOf(string name) => Path.Combine(directory.FullName, name);
}
