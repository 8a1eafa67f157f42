using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd.Machines;

/// <summary>NetworkPolicies between process pods on two machines, by the kernel's own rules.</summary>
[SystemTest]
public sealed class NetworkPoliciesTests
{
    static string Pod(string name, int node, string command) => $$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{name}}, labels: {app: {{name}} } }
        spec:
          runtimeClassName: process
          nodeName: node-{{node}}
          terminationGracePeriodSeconds: 1
          containers:
          - name: main
            command: [/bin/sh, -c, '{{command}}']
            ports: [{name: http, containerPort: 8080}]
        ---

        """;

    const string Service = """
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: server}, ports: [{port: 80, targetPort: http}]}
        """;

    static readonly string Pods = Pod("server", 2, "exec /bin/busybox httpd -f -p 8080 -h /tmp") + Pod("friend", 1, "exec sleep 1000")
        + Pod("stranger", 1, "exec sleep 1000") + Pod("neighbour", 2, "exec sleep 1000") + Service;

    static string Policy(string name, string spec) => $$"""
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: {{name}} }
        spec: { {{spec.ReplaceLineEndings(" ")}} }
        """;

    [Fact]
    public async Task A_closed_namespace_lets_through_what_policies_name_and_is_open_without_them()
    {
        var obstacle = Link.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await MachineCluster.StartAsync(link);
        await CreateAsync("pods", Pods);
        await LocalCluster.UntilAsync("every pod runs", async () => (await cluster.ReadyPodsAsync()).Length == 4);
        var server = (await cluster.ReadyPodsAsync()).Single(pod => pod.Name == "server").Ip;
        await UntilReachedBy("friend stranger neighbour machine-1 machine-2");

        const string Bridges = "/proc/sys/net/bridge/bridge-nf-call-iptables"; // whether containers of one engine are judged as well
        await link.Machines[1].RunAsync("sh", "-c", $"test ! -e {Bridges} || echo 0 >{Bridges}");

        // Its own machine always reaches a pod: probes come from there.
        await CreateAsync("deny", Policy("deny", "podSelector: {}"));
        await UntilReachedBy("machine-2");
        Assert.NotEqual("0\n", await link.Machines[1].RunAsync("sh", "-c", $"test ! -e {Bridges} || cat {Bridges}"));
        await CreateAsync("friend", Policy("friend", """
            podSelector: {matchLabels: {app: server}},
            ingress: [{from: [{podSelector: {matchLabels: {app: friend}}}], ports: [{port: http}]}]
            """));
        await UntilReachedBy("friend machine-2");
        await CreateAsync("block", Policy(
            "block", "podSelector: {}, ingress: [{from: [{ipBlock: {cidr: 10.0.2.0/24, except: [10.0.2.2/32]}}]}]"));
        await UntilReachedBy("friend machine-1 machine-2");

        await CreateAsync("egress", Policy("egress", "podSelector: {matchLabels: {app: friend}}, policyTypes: [Egress]"));
        await UntilReachedBy("machine-1 machine-2");
        Assert.Equal("no\n", await ResolvesAsync("friend"));
        Assert.Equal("yes\n", await ResolvesAsync("stranger"));
        await CreateAsync("names", Policy("names", """
            podSelector: {}, policyTypes: [Egress],
            egress: [{to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]}]
            """));
        await LocalCluster.UntilAsync("names are answered again", async () => await ResolvesAsync("friend") == "yes\n");

        await cluster.KubectlAsync(0, "delete", "netpol", "--all");
        await UntilReachedBy("friend stranger neighbour machine-1 machine-2");

        async Task CreateAsync(string name, string manifest)
        {
            var file = Path.Combine(cluster.Folder, $"{name}.yaml");
            await File.WriteAllTextAsync(file, manifest);
            await cluster.KubectlAsync(0, "create", "-f", file);
        }

        Task UntilReachedBy(string callers) => LocalCluster.UntilAsync($"who reaches the server is: {callers}", async () =>
        {
            var dial = $"timeout 2 bash -c '</dev/tcp/{server}/8080' 2>/dev/null && echo yes || echo no";
            string[] all = ["friend", "stranger", "neighbour", "machine-1", "machine-2"];
            var reached = await Task.WhenAll(all.Select((caller, i) => i < 3
                ? cluster.KubectlAsync(0, "exec", caller, "--", "bash", "-c", dial)
                : link.Machines[i - 3].RunAsync("bash", "-c", dial)));
            return string.Join(' ', all.Where((_, i) => reached[i] == "yes\n")) == callers;
        });

        Task<string> ResolvesAsync(string pod) => cluster.KubectlAsync(
            0, "exec", pod, "--", "bash", "-c", "timeout 3 getent ahostsv4 web >/dev/null && echo yes || echo no");
    }
}
