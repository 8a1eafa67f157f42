using System.Text.Json.Nodes;
using Gossip.Cli.Services;

namespace Gossip.Cli.Tests.Services;

/// <summary>Which pods a name means, on a real node. It has no runtime, so they stay pending.</summary>
public sealed class PodTargetTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-names-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_name_is_a_pod_or_else_a_service_of_any_format()
    {
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, "compose.yaml", """
            name: shop
            services:
              web: {image: web, restart: always, deploy: {replicas: 2}}
              web-2: {image: web, restart: always}
              My_DB: {image: db, restart: always}
              3d: {image: db, deploy: {mode: replicated-job}}
            """);
        await ApplyAsync(node, "cache@1.service", "[Service]\nExecStart=/bin/true\n");
        await ApplyAsync(node, "pod.yaml", """
            apiVersion: v1
            kind: Pod
            metadata: {name: web-2, namespace: shop}
            spec: {containers: [{name: a, image: a}]}
            """);

        string[] names = ["web", "deploy/web", "svc/web", "My_DB", "3d", "cache@1", "cache@1.service", "web-2", "deployments.apps/web-2"];
        List<string> found = [];
        foreach (var name in names) found.Add(await DescribeAsync(node, name));

        string[] expected =
        [
            "shop deployment/web 2", "shop deployment/web 2", "shop service/web 2", "shop deployment/my-db 1", "shop job/s-3d 1",
            "default deployment/cache-at-1 1", "default deployment/cache-at-1 1", "shop web-2", "shop deployment/web-2 1",
        ];
        Assert.Equal(expected, found);
        var rows = JsonNode.Parse((await node.RunAsync("ps", "shop", "--json")).Output)!.AsArray();
        Assert.Equal(
            ["my-db pending", "s-3d pending", "web pending", "web-2 pending"], rows.Select(row => $"{row!["service"]} {row["state"]}"));
        Assert.Contains("web-", (await node.RunAsync("why", "web")).Output, StringComparison.Ordinal);
        Assert.Contains("has no running pod", (await node.RunAsync("exec", "web", "--", "ls")).Error, StringComparison.Ordinal);
        Assert.Contains("not found", (await node.RunAsync("logs", "web", "-n", "default")).Error, StringComparison.Ordinal);

        await ApplyAsync(node, "compose.yaml", "name: blog\nservices: {web: {image: web, restart: always}}");
        var ambiguous = await node.RunAsync("exec", "web", "--", "ls");
        Assert.Equal(2, ambiguous.ExitCode);
        Assert.Contains("-n blog deployment/web", ambiguous.Error, StringComparison.Ordinal);
    }

    static async Task<string> DescribeAsync(ServedNode node, string name)
    {
        var target = await PodTarget.FindAsync(node.Client, name, null, default);
        return target.Service is not { } service ? $"{target.Namespace} {target.Name}"
            : $"{target.Namespace} {service} {(await new WorkloadReader(node.Client).PodsOfAsync(service, default)).Length}";
    }

    async Task ApplyAsync(ServedNode node, string name, string text)
    {
        var file = Path.Combine(directory.FullName, name);
        await File.WriteAllTextAsync(file, text);
        var run = await node.RunAsync("apply", "-f", file);
        Assert.True(run.ExitCode == 0, run.Error);
    }
}
