using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd.Machines;

/// <summary>Three machines with a service that has a pod on each, for a class of tests that leave them whole.</summary>
public sealed class FaultyMachines : IAsyncLifetime
{
    /// <summary>A pod that is to end is given two seconds in which nobody is sent to it any more, as is usual with Kubernetes.</summary>
    const string Web = """
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              containers:
              - name: main
                command: [/bin/sh, -c, 'echo $(hostname) >/tmp/index.html; exec /bin/busybox httpd -f -p 8080 -h /tmp']
                resources: {requests: {cpu: 500m} } # so that another test's busy pod does not starve it
                readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
                lifecycle: {preStop: {sleep: {seconds: 2}}}
        """;

    Link? link;
    MachineCluster? cluster;

    public static string? Obstacle { get; } = Link.Obstacle ?? (Kubectl.IsThere ? null : Kubectl.Absent);

    public MachineCluster Cluster => cluster!;
    public NetworkNamespace this[int machine] => link!.Machines[machine];

    /// <summary>The service's.</summary>
    public string Address { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        if (Obstacle is not null) return;
        link = await Link.CreateAsync(3);
        foreach (var machine in link.Machines) await machine.SeparateRunAsync();
        cluster = await MachineCluster.StartAsync(link);
        await cluster.CreateAsync(Web);
        Address = await AddressOfAsync("web");
        await UntilWholeAsync();
    }

    public async Task<bool> KnowsAsync(int machine, string service) =>
        (await Cluster.GetAsync(machine, "api/v1/services"))["items"]!.AsArray().Any(one => (string?)one!["metadata"]!["name"] == service);

    public async Task<string> AddressOfAsync(string service) =>
        (await Cluster.GetAsync(0, $"api/v1/namespaces/default/services/{service}"))["spec"]!["clusterIP"]!.GetValue<string>();

    /// <summary>Every machine's rules lead to so many pods of the web.</summary>
    public Task UntilLedToAsync(int pods, params int[] machines) =>
        LocalCluster.UntilAsync($"{pods} pods are behind the service", async () =>
        {
            foreach (var machine in machines)
            {
                var rules = await this[machine].RunAsync("nft", "list", "ruleset"); // a test may have taken the table away
                var rule = rules.Split('\n').FirstOrDefault(line => line.Contains("default/web:80/tcp\"", StringComparison.Ordinal)) ?? "";
                if (rule.Split(" : ").Length - 1 != pods) return false;
            }
            return true;
        });

    /// <summary>
    /// Every node reaches every other, every pod and every name, and its machine's rules and routes are those that follow from its tables:
    /// none too many, none too few.
    /// </summary>
    public async Task UntilWholeAsync()
    {
        await UntilLedToAsync(3, 0, 1, 2);
        var problems = "";
        await LocalCluster.UntilAsync("the network is whole", async () =>
        {
            var findings = (await Cluster.GetAsync(0, "gossip/v1/network/check"))["findings"]!.AsArray();
            string[] wrong =
            [
                .. findings.Where(one => Text(one!, "problem").Length > 0)
                    .Select(one => $"{Text(one!, "node")}: {Text(one!, "about")} {Text(one!, "problem")}"),
            ];
            if (string.Join('\n', wrong) is var now && now != problems) TestContext.Current.TestOutputHelper?.WriteLine(problems = now);
            return wrong.Length == 0 && findings.Count(one => Text(one!, "about") == "routes") == 3;
        });
    }

    static string Text(JsonNode finding, string field) => finding[field]?.GetValue<string>() ?? "";

    public async ValueTask DisposeAsync()
    {
        if (cluster is not null) await cluster.DisposeAsync();
        if (link is not null) await link.DisposeAsync();
    }
}
