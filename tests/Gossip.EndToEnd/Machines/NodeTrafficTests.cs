using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd.Machines;

/// <summary>NetworkPolicies hold where a node relays the traffic. Both machines serve Ingresses, and the ledger is on the second.</summary>
[SystemTest]
public sealed class NodeTrafficTests
{
    static string Pod(string name, string @namespace, int node, string command, string ports = "") => $$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{name}}, namespace: {{@namespace}}, labels: {app: {{name}} } }
        spec:
          runtimeClassName: process
          nodeName: node-{{node}}
          terminationGracePeriodSeconds: 1
          containers: [{name: main, command: [/bin/sh, -c, '{{command}}'], ports: [{{ports}}]}]
        ---

        """;

    static string Route(string name, string target, int port) => $$$"""
        {apiVersion: v1, kind: Service, metadata: {name: {{{name}}} }, spec: {type: ExternalName, externalName: "{{{target}}}"}}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: {{{name}}} }
        spec: {rules: [{host: {{{name}}}, http: {paths: [
          {path: /, pathType: Prefix, backend: {service: {name: {{{name}}}, port: {number: {{{port}}} } } } }]}}]}
        ---

        """;

    static readonly string Objects = "apiVersion: v1\nkind: Namespace\nmetadata: {name: bank}\n---\n"
        + Pod("ledger", "bank", 2, "echo hello >index.html; exec /bin/busybox httpd -f -p 8080", "{containerPort: 8080, hostPort: 8099}")
        + Pod("far", "default", 1, "exec sleep 1000") + Pod("near", "default", 2, "exec sleep 1000")
        + Route("name", "ledger.bank.svc.cluster.local", 80) + Route("cluster-ip", "10.96.0.77", 80)
        + Route("host-port", "10.0.2.2", 8099) + Route("node-port", "10.0.2.2", 30080) + Route("gossip", "10.0.2.2", 7373) + """
        apiVersion: v1
        kind: Service
        metadata: {name: ledger, namespace: bank}
        spec: {type: NodePort, clusterIP: 10.96.0.77, selector: {app: ledger}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
        """;

    /// <summary>Each is a caller, a URL's authority and a Host header.</summary>
    static readonly Dictionary<string, (string Caller, string At, string Host)> Paths = new()
    {
        ["pod-host-port"] = ("near", "10.0.2.2:8099", "x"),
        ["machine-host-port"] = ("", "10.0.2.2:8099", "x"),
        ["pod-node-port"] = ("far", "10.0.2.1:30080", "x"),
        ["machine-node-port"] = ("", "10.0.2.2:30080", "x"),
        ["pod-ingress"] = ("near", "10.0.2.2", "name"),
        ["remote-ingress"] = ("", "10.0.2.1", "name"),
        ["name"] = ("", "10.0.2.2", "name"),
        ["cluster-ip"] = ("", "10.0.2.2", "cluster-ip"),
        ["host-port"] = ("", "10.0.2.2", "host-port"),
        ["node-port"] = ("", "10.0.2.2", "node-port"),
    };

    const string ByIngress = "remote-ingress name cluster-ip host-port node-port";

    [Fact]
    public async Task Host_ports_node_ports_and_the_Ingress_reach_only_what_policies_allow()
    {
        var obstacle = Link.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await MachineCluster.StartAsync(link, _ => ["--docker", "none", "--ingress", "0.0.0.0:80"]);
        await cluster.CreateAsync(Objects);
        await LocalCluster.UntilAsync("the callers run", async () => (await cluster.ReadyPodsAsync()).Length == 2);
        await UntilOpenAsync(string.Join(' ', Paths.Keys));
        Assert.Contains("API or gossip port", await GetAsync(("", "10.0.2.2", "gossip")), StringComparison.Ordinal);

        await AllowAsync("closed", "bank", "policyTypes: [Ingress]");
        await UntilOpenAsync("");
        Assert.Equal("hello\n", await link.Machines[1].RunAsync("curl", "-sm5", "--noproxy", "*", "10.96.0.77")); // as a probe does

        await AllowAsync("ingress", "bank", """
            ingress: [{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}},
                               podSelector: {matchLabels: {app.kubernetes.io/name: ingress-nginx}}}], ports: [{port: 8080}]}]
            """);
        await UntilOpenAsync($"pod-ingress {ByIngress}");

        await AllowAsync("near", "bank", "ingress: [{from: [{namespaceSelector: {}, podSelector: {matchLabels: {app: near}}}]}]");
        await UntilOpenAsync($"pod-host-port pod-ingress {ByIngress}");

        await AllowAsync("no-egress", "default", "policyTypes: [Egress]");
        await UntilOpenAsync(ByIngress);

        Task AllowAsync(string name, string @namespace, string spec) => cluster.CreateAsync($$"""
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: {{name}}, namespace: {{@namespace}} }
            spec: {podSelector: {}, {{spec.ReplaceLineEndings(" ")}} }
            """);

        Task<string> GetAsync((string Caller, string At, string Host) path)
        {
            string[] call = ["sh", "-c", $"curl -sm2 --noproxy '*' -H 'Host: {path.Host}' {path.At}; true"];
            return path.Caller == "" ? link.Machines[0].RunAsync(call) : cluster.KubectlAsync(0, ["exec", path.Caller, "--", .. call]);
        }

        Task UntilOpenAsync(string open) => LocalCluster.UntilAsync($"the open paths are: {open}", async () =>
        {
            var responses = await Task.WhenAll(Paths.Values.Select(GetAsync));
            return string.Join(' ', Paths.Keys.Where((_, i) => responses[i] == "hello\n")) == open;
        });
    }
}
