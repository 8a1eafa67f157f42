using System.Net.Http.Headers;

namespace Gossip.Cli.Tests;

/// <summary>A server-side apply removes a structure together with the defaults that the server put into it.</summary>
public sealed class ServerSideDefaultsTests
{
    const string CachePath = "apis/apps/v1/namespaces/default/deployments/cache";

    [Theory]
    [InlineData("readinessProbe: { httpGet: { port: 80 } }", "", "httpGet")]
    [InlineData("readinessProbe: { httpGet: { port: 80 } }", "readinessProbe: { tcpSocket: { port: 80 } }", "httpGet")]
    [InlineData("livenessProbe: { exec: { command: [check] } }", "", "livenessProbe")]
    [InlineData("lifecycle: { preStop: { httpGet: { port: 80 } } }", "", "lifecycle")]
    public Task A_structure_that_leaves_a_container_goes_with_its_defaults(string before, string after, string gone) =>
        AssertRemovedAsync(Web(before, "emptyDir: {}"), Web(after, "emptyDir: {}"), gone);

    [Theory]
    [InlineData("configMap: { name: settings }", "configMap")]
    [InlineData("secret: { secretName: login }", "secret")]
    public Task A_volume_can_change_its_type(string before, string gone) =>
        AssertRemovedAsync(Web("", before), Web("", "emptyDir: {}"), gone);

    static string Web(string container, string volume) => $$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: cache }
        spec:
          selector: { matchLabels: { app: cache } }
          template:
            metadata: { labels: { app: cache } }
            spec:
              volumes: [{ name: data, {{volume}} }]
              containers: [{ name: main, image: "cache:1", {{container}} }]
        """;

    static async Task AssertRemovedAsync(string before, string after, string field)
    {
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, before);
        Assert.Contains($"\"{field}\"", $"{(await node.GetAsync(CachePath))["spec"]}");

        await ApplyAsync(node, after);

        Assert.DoesNotContain($"\"{field}\"", $"{(await node.GetAsync(CachePath))["spec"]}");
    }

    static async Task ApplyAsync(ServedNode node, string manifest)
    {
        using var request = new HttpRequestMessage(HttpMethod.Patch, $"{CachePath}?fieldManager=test");
        request.Content = new StringContent(manifest, new MediaTypeHeaderValue("application/apply-patch+yaml"));
        using var response = await node.Client.SendAsync(request, default);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
