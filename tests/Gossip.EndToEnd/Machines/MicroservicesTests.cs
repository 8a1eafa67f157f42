namespace Gossip.EndToEnd.Machines;

/// <summary>
/// Process pods with the names, ports and calls of two well-known demos, Online Boutique and Bookinfo, whose images cannot be made here.
/// Each answers with its name and with the answers of those that it calls.
/// </summary>
[SystemTest]
[Costly("GuestbookTests, ServicesTests")]
public sealed class MicroservicesTests
{
    sealed record Part(int Port, params string[] Calls);

    static readonly Dictionary<string, Part> Parts = new()
    {
        ["frontend"] = new(80, "adservice", "recommendationservice", "checkoutservice"),
        ["checkoutservice"] =
            new(5050, "cartservice", "productcatalogservice", "currencyservice", "shippingservice", "paymentservice", "emailservice"),
        ["recommendationservice"] = new(8080, "productcatalogservice"), ["cartservice"] = new(7070, "redis-cart"),
        ["adservice"] = new(9555), ["productcatalogservice"] = new(3550), ["currencyservice"] = new(7000), ["redis-cart"] = new(6379),
        ["shippingservice"] = new(50051), ["paymentservice"] = new(50051), ["emailservice"] = new(5000),

        ["productpage"] = new(9080, "details", "reviews"), ["reviews"] = new(9080, "ratings"), ["details"] = new(9080),
        ["ratings"] = new(9080),
    };

    [Fact]
    public async Task A_page_that_needs_every_service_is_whole_also_after_a_machine_died()
    {
        Assert.SkipWhen(FaultyMachines.Obstacle is not null, FaultyMachines.Obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await MachineCluster.StartAsync(link);
        await cluster.CreateAsync(string.Join("\n---\n", Parts.Keys.Select(Manifest)));
        await UntilWholeAsync(cluster, 0);

        var fullest = (await cluster.ReadyPodsAsync()).CountBy(pod => pod.Node).MaxBy(node => node.Value).Key[^1] - '1';
        await cluster.Nodes[fullest].LoseAsync();

        await UntilWholeAsync(cluster, (fullest + 1) % 3);
    }

    static async Task UntilWholeAsync(MachineCluster cluster, int machine)
    {
        foreach (var front in (string[])["frontend", "productpage"])
            await LocalCluster.UntilAsync($"{front} has all its answers", async () =>
                (await cluster.GetAsync(machine, $"api/v1/namespaces/default/services/{front}"))["spec"]!["clusterIP"] is { } address
                && await cluster.Link.Machines[machine].Browser.GetStringAsync($"http://{address}:{Parts[front].Port}/") == Page(front));
    }

    static string Page(string name) => $"{name}\n{string.Concat(Parts[name].Calls.Select(Page))}";

    static string Manifest(string name) => $$"""
        apiVersion: v1
        kind: Service
        metadata: {name: {{name}} }
        spec: {selector: {app: {{name}} }, ports: [{port: {{Parts[name].Port}}, targetPort: 8080}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: {{name}} }
        spec:
          selector: {matchLabels: {app: {{name}} } }
          template:
            metadata: {labels: {app: {{name}} } }
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              securityContext: {runAsUser: 1000, runAsNonRoot: true}
              containers:
              - name: server
                resources: {requests: {cpu: 100m, memory: 64Mi} }
                command: [sh, -ec, 'mkdir -p cgi-bin; echo "$PAGE" >cgi-bin/index.cgi; chmod +x */*; exec busybox httpd -f -p 8080']
                env:
                - name: PAGE
                  value: |
                    #!/bin/sh
                    echo Content-Type: text/plain; echo; echo {{name}}
                    {{string.Join(" && ", Parts[name].Calls.Select(called => $"busybox wget -qO- http://{called}:{Parts[called].Port}/"))}}
        """;
}
