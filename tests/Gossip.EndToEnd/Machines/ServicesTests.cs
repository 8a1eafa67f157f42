using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd.Machines;

/// <summary>Services of process pods over machines: names, addresses and balancing, while things fail.</summary>
[SystemTest]
public sealed class ServicesTests
{
    const string Web = """
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 3
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: kubernetes.io/hostname
                whenUnsatisfiable: DoNotSchedule
                labelSelector: {matchLabels: {app: web}}
              containers:
              - name: main
                command: [/bin/sh, -c, 'echo $(hostname) $WEB_SERVICE_HOST >/tmp/index.html; exec /bin/busybox httpd -f -p 8080 -h /tmp']
                ports: [{name: http, containerPort: 8080}]
                readinessProbe: {tcpSocket: {port: http}, periodSeconds: 1}
        """;

    /// <summary>Services without a selector: one leads to another machine's port of <c>web</c>, one to where a node gossips.</summary>
    static string ByHand(int nodePort) => $$"""
        apiVersion: v1
        kind: Service
        metadata: {name: by-hand}
        spec: {ports: [{port: 80}]}
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: {name: by-hand-1, labels: {kubernetes.io/service-name: by-hand} }
        addressType: IPv4
        ports: [{port: {{nodePort}} }]
        endpoints: [{addresses: [10.0.2.3]}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: way-round}
        spec: {ports: [{port: 80}]}
        ---
        apiVersion: v1
        kind: Endpoints
        metadata: {name: way-round}
        subsets: [{addresses: [{ip: 10.0.2.2}], ports: [{port: 7373}]}]
        """;

    [Fact]
    public async Task Every_machine_and_pod_reaches_every_ready_pod_by_the_services_name_and_no_other()
    {
        var obstacle = Link.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await MachineCluster.StartAsync(link);
        var file = Path.Combine(cluster.Folder, "web.yaml");
        await File.WriteAllTextAsync(file, Web);
        await cluster.KubectlAsync(0, "create", "-f", file);
        var spec = (await cluster.GetAsync(0, "api/v1/namespaces/default/services/web"))["spec"]!;
        var (address, port) = (spec["clusterIP"]!.GetValue<string>(), spec["ports"]![0]!["nodePort"]!.GetValue<int>());

        foreach (var machine in link.Machines)
        {
            await UntilAnswersAsync(machine, $"http://{address}/", 3);
            await UntilAnswersAsync(link.Machines[0], $"http://{machine.Address}:{port}/", 3);
        }
        Assert.EndsWith($" {address}\n", await link.Machines[0].Browser.GetStringAsync($"http://{address}/"), StringComparison.Ordinal);
        foreach (var pod in (await cluster.GetAsync(0, "api/v1/namespaces/default/pods"))["items"]!.AsArray())
            Assert.StartsWith(address, await cluster.KubectlAsync(
                0, "exec", pod!["metadata"]!["name"]!.GetValue<string>(), "--", "getent", "ahostsv4", "web"), StringComparison.Ordinal);

        var written = Path.Combine(cluster.Folder, "by-hand.yaml");
        await File.WriteAllTextAsync(written, ByHand(port));
        await cluster.KubectlAsync(0, "create", "-f", written);
        async Task<string> AddressOf(string service) =>
            (await cluster.GetAsync(0, $"api/v1/namespaces/default/services/{service}"))["spec"]!["clusterIP"]!.GetValue<string>();
        await UntilAnswersAsync(link.Machines[0], $"http://{await AddressOf("by-hand")}/", 3);

        // Where nodes gossip, machines get to and pods do not: neither on their own machine nor on others, nor by way of a service.
        string[] ports = [.. link.Machines.Select(machine => $"{machine.Address}/7373"), $"{await AddressOf("way-round")}/80"];
        string[] all = [.. ports, $"{address}/80"];
        Assert.Equal(all, Reached(await link.Machines[0].RunAsync("bash", "-c", Dial(all))));
        Assert.Equal(all[^1..], Reached(await cluster.KubectlAsync(0, "exec", "deploy/web", "--", "bash", "-c", Dial(all))));

        // Every node tries every other machine, a pod there, and the name; and tells when something is in the way.
        var check = await CheckAsync(link.Machines[1]);
        Assert.True(check.ExitCode == 0, check.Output + check.Error);
        Assert.Equal(3, check.Output.Split("3 of 3 names").Length - 1);
        Assert.Equal(12, check.Output.Split(" pod 10.").Length - 1); // from the machine, and from a pod
        Assert.Equal(6, check.Output.Split("pod to pod 10.").Length - 1);
        await link.Machines[0].RunAsync(
            "nft", "table ip test { chain out { type filter hook output priority 0; ip protocol icmp drop; }; }");
        check = await CheckAsync(link.Machines[1]);
        Assert.Equal(1, check.ExitCode);
        Assert.Equal(4, check.Output.Split("cannot be pinged").Length - 1); // by the one that may not ask: two machines, two pods
        Assert.Equal(2, check.Output.Split("does not respond").Length - 1); // by the two others
        await link.Machines[0].RunAsync("nft", "delete", "table", "ip", "test");

        // A machine is gone, with its pod. Where its pod was, no other may be: two are left.
        await link.PlugAsync(2, isIn: false);
        foreach (var machine in link.Machines.Take(2)) await UntilAnswersAsync(machine, $"http://{address}/", 2);

        await cluster.KubectlAsync(1, "scale", "deployment", "web", "--replicas=0");
        foreach (var machine in link.Machines.Take(2))
            await LocalCluster.UntilAsync("nobody is behind it, and callers hear so at once", async () =>
            {
                try
                {
                    await machine.Browser.GetStringAsync($"http://{address}/");
                    return false;
                }
                catch (HttpRequestException refused)
                {
                    return refused.ToString().Contains("refused", StringComparison.OrdinalIgnoreCase);
                }
            });
    }

    static async Task<GossipOutcome> CheckAsync(NetworkNamespace machine)
    {
        var outcome = await GossipProgram.RunAsync(
            machine.Around(GossipProgram.With("net", "check", "--server", "http://127.0.0.1:8080")));
        TestContext.Current.TestOutputHelper?.WriteLine(outcome.Output);
        return outcome;
    }

    /// <summary>Names each address/port that takes a connection of TCP.</summary>
    static string Dial(string[] targets) =>
        $"for at in {string.Join(' ', targets)}; do timeout 1 bash -c \"</dev/tcp/$at\" 2>/dev/null && echo $at; done; true";

    static string[] Reached(string said) => said.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Twelve calls in a row are answered, by so many pods in all.</summary>
    static Task UntilAnswersAsync(NetworkNamespace machine, string url, int pods) =>
        LocalCluster.UntilAsync($"{pods} pods answer at {url} on {machine.Address}", async () =>
        {
            var answers = new HashSet<string>(StringComparer.Ordinal);
            for (var i = 0; i < 12; i++) answers.Add(await machine.Browser.GetStringAsync(url));
            return answers.Count == pods;
        });
}
