using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Volumes.Replication;

namespace Gossip.EndToEnd.Sites;

/// <summary>A cluster that <c>gossip init</c> and <c>gossip join</c> have made on a <see cref="Layout"/>, and a user's calls.</summary>
sealed class SiteCluster(Layout layout)
{
    /// <summary>Many full-size packets.</summary>
    const int PageBytes = 200_000;

    static readonly string[] Names = ["server", "a", "b"];

    public static string? Obstacle { get; } = BaseImages.Obstacle ?? TunnelsTests.NoWireGuard
        ?? (ReplicaPrograms.Missing() is [var missing, ..] ? $"needs {missing}: see scripts/install-test-tools" : null);

    public FreshMachine Server => layout.Machines[0];

    /// <summary>Names and directories are given, because all machines have one host name and share their control groups.</summary>
    public async Task FormAsync()
    {
        string Flags(int machine) =>
            $"--name {Names[machine]} --data /var/lib/{layout.Machines[machine].Network.Name} {layout.Options[machine]}";
        await Server.OkAsync($"gossip init {Flags(0)} --ingress 0.0.0.0:80");
        var key = (await Server.OkAsync("cat /etc/gossip/cluster.key")).TrimEnd().Split('\n')[^1];
        Task JoinAsync(int machine) => layout.Machines[machine].OkAsync($"echo {key} | gossip join {layout.Seed} {Flags(machine)}");
        await Task.WhenAll(JoinAsync(1), JoinAsync(2));
    }

    /// <summary>Pushes an image at the last machine. Each node runs it behind a Service of its name, and all behind "all".</summary>
    public async Task DeployAsync()
    {
        await layout.Machines[2].OkAsync($"""
            mkdir -p tree/www; head -c {PageBytes} /dev/zero >tree/www/page
            {BaseImages.Busybox}
            gossip image push busybox web:1
            """);
        var services = Names.Append("all").Select(name => $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: {{name}} }
            spec: {selector: {{(name == "all" ? "{app: web}" : $"{{at: {name}}}")}}, ports: [{port: 80, targetPort: 8080}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: {{name}} }
            spec:
              rules:
              - host: {{name}}.example
                http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: {{name}}, port: {number: 80} } } }]}
            """);
        await ApplyAsync([.. services, .. Names.Select(name => Pod($"web-{name}", name, $"{{app: web, at: {name}}}"))]);
        await Server.UntilAsync("kubectl get pods --no-headers | grep -c '1/1 *Running'", "3");
    }

    /// <summary>Every pod reads a page from every pod by its Service's name, and so does a visitor of the Ingress.</summary>
    public async Task UntilAllCallsWorkAsync()
    {
        var pages = string.Concat(Names.Select(_ => $"{PageBytes}\n"));
        foreach (var (index, from) in Names.Index())
        {
            // The machine is another than the pod's, so exec crosses the network too.
            var calls = $"b=/bin/busybox; for to in {string.Join(' ', Names)}; do $b timeout 5 $b wget -qO- $to/page | $b wc -c; done";
            await layout.Machines[(index + 1) % 3].UntilAsync($"kubectl exec web-{from} -- /bin/busybox sh -c '{calls}'", pages);
        }
        foreach (var name in Names) await Server.UntilAsync(Visit(name), $"{PageBytes}");
    }

    public static string Visit(string service) => $"curl -sf -m 5 --noproxy '*' -H Host:{service}.example 127.0.0.1/page | wc -c";

    public async Task AssertLogsAsync()
    {
        foreach (var (index, pod) in Names.Index())
            Assert.Equal($"started on {pod}\n", await layout.Machines[(index + 2) % 3].OkAsync($"kubectl logs web-{pod}"));
    }

    /// <summary>One volume is made on the server and one at home. Each must get its copy on another machine.</summary>
    public async Task UntilVolumesAreReplicatedAsync()
    {
        string[] owners = ["server", "b"];
        await ApplyAsync(owners.SelectMany(owner => (string[])
        [
            $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: {{owner}} }
            spec: {storageClassName: replicated, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi} } }
            """,
            Pod($"data-{owner}", owner, "{}", $"{{name: data, persistentVolumeClaim: {{claimName: {owner}}}}}"),
        ]));
        await Server.UntilAsync(
            """kubectl get pvc -o jsonpath='{.items[*].status.conditions[?(@.type=="Replicated")].status}'""", "True True");
        Assert.Equal("server b", await Server.OkAsync("kubectl get pods data-server data-b -o jsonpath='{.items[*].spec.nodeName}'"));
    }

    /// <summary>The kind of each node's path to each other, as <c>gossip net check</c> finds it. It must find no problem.</summary>
    public async Task<string> PathsAsync()
    {
        var findings = (await Server.JsonAsync("gossip net check --json"))["findings"]!.AsArray();
        return string.Join(", ",
            from finding in findings
            let words = $"{finding!["about"]}".Split([' ', '(', ','], StringSplitOptions.RemoveEmptyEntries)
            where words[0] == "path" && string.CompareOrdinal($"{finding["node"]}", words[2]) < 0
            orderby $"{finding["node"]} {words[2]}"
            select $"{finding["node"]}-{words[2]} {words[3]}");
    }

    /// <summary>The messages of the nodes' conditions about the pod network.</summary>
    public async Task<List<string>> WarningsAsync() =>
    [
        .. from node in (await Server.JsonAsync("kubectl get nodes -o json"))["items"]!.AsArray()
           from JsonNode condition in node!["status"]!["conditions"]!.AsArray()
           where $"{condition["type"]}" is "PodsUnreachable" or "PodTrafficUnencrypted" or "NetworkUnavailable"
           select $"{node["metadata"]!["name"]}: {condition["message"]}",
    ];

    static string Pod(string name, string node, string labels, string volume = "") => $$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{name}}, labels: {{labels}} }
        spec:
          affinity:
            nodeAffinity:
              # Only preferred, because a volume's copy goes to a node where its pod could run.
              preferredDuringSchedulingIgnoredDuringExecution:
              - {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{node}}]}]} }
          nodeName: "{{(volume.Length > 0 ? "" : node)}}"
          volumes: [{{volume}}]
          containers:
          - name: main
            image: gossip.internal/web:1
            command: [/bin/busybox, sh, -c, 'echo started on {{node}}; exec /bin/busybox httpd -f -p 8080 -h /www']
            volumeMounts: [{{(volume.Length > 0 ? "{name: data, mountPath: /data}" : "")}}]
        """;

    Task<string> ApplyAsync(IEnumerable<string> objects) =>
        Server.OkAsync($"kubectl create --validate=false -f - <<'END'\n{string.Join("\n---\n", objects)}\nEND");
}
