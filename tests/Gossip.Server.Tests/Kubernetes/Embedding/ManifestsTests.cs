using System.Text;
using Gossip.Core.Membership;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Kubernetes.Tests.Embedding;

public sealed class ManifestsTests
{
    const string Shop = """
        apiVersion: v1
        kind: ConfigMap
        metadata: { name: settings, namespace: shop }
        data: { color: red, size: small }
        ---
        apiVersion: v1
        kind: Namespace
        metadata: { name: shop }
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: web }
        spec:
          replicas: 2
          selector: { matchLabels: { app: web } }
          template:
            metadata: { labels: { app: web } }
            spec: { containers: [{ name: web, image: "nginx:1" }] }
        """;

    [SystemTest]
    [Fact]
    public async Task A_manifest_is_applied_updated_and_deleted_without_a_server()
    {
        await using var services = new ServiceCollection().AddGossipManifests().AddGossip(options =>
            (options.Name, options.Keyring, options.Port, options.Timings) = ("a", Keyring.Generate(), 0, NodeTimings.Local))
            .BuildServiceProvider();
        var (manifests, node) = (services.GetRequiredService<IGossipManifests>(), services.GetRequiredService<GossipNode>());
        var early = manifests.ApplyAsync(Shop);
        await node.StartAsync(default);

        await Task.WhenAll(early, manifests.ApplyAsync(Shop), manifests.ApplyAsync(Shop));
        Assert.Equal(["settings", "shop", "web"], await NamesAsync());
        Assert.Equal(2, (await node.LookAsync()).Pods.Length);

        await manifests.ApplyAsync(Shop.Replace("color: red, size: small", "color: blue", StringComparison.Ordinal));
        var settings = (await node.LookAsync()).Objects.Single(held => held.Name.Name == "settings");
        Assert.Equal("\"blue\"", Encoding.UTF8.GetString(settings["data.color"]!.Value.Span));
        Assert.Null(settings["data.size"]);

        await manifests.DeleteAsync(Shop);
        await manifests.DeleteAsync(Shop);
        Assert.Empty(await NamesAsync());

        var invalid = Shop.Replace("replicas: 2", "replicas: -2", StringComparison.Ordinal);
        var error = await Assert.ThrowsAsync<GossipRefusedException>(() => manifests.ApplyAsync(invalid));
        Assert.Contains("spec.replicas", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<GossipRefusedException>(() => manifests.ApplyAsync(""));
        await Assert.ThrowsAsync<GossipRefusedException>(() => manifests.ApplyAsync("web.yaml"));
        Assert.Empty(await NamesAsync());

        async Task<IEnumerable<string>> NamesAsync() => (await node.LookAsync()).Objects
            .Where(held => held is { Deleting: false, Name.Kind: "ConfigMap" or "Namespace" or "Deployment" })
            .Select(held => held.Name.Name).Order(StringComparer.Ordinal);
    }
}
