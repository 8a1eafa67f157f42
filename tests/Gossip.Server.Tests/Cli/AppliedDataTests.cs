using Gossip.Core.Network;
using Gossip.Fixtures;
using Gossip.Formats;
using Gossip.Kubernetes.Manifests;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Cli.Tests;

/// <summary>Applications that release 0.2.0 applied. It recorded neither their keys nor their previous version.</summary>
public sealed class AppliedDataTests : IDisposable
{
    const string WebPath = "apis/apps/v1/namespaces/default/deployments/web";

    readonly DataFixture data = new("release-0.2.0/applied.tar.gz");

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task Labels_are_merged_and_the_released_version_is_rolled_back_to()
    {
        await using var node = await ServedNode.StartAsync(data);
        var first = DataFixture.Original("files/shop.yaml");
        Assert.Contains("web unchanged", await RunAsync(node, "apply", "-f", first, "--name", "shop"));

        var second = data["shop.yaml"];
        await File.WriteAllTextAsync(second, File.ReadAllText(first).Replace("first", "second").Replace("web:1", "web:2"));
        Assert.Contains("replace Deployment", await RunAsync(node, "plan", "-f", second, "--name", "shop"));
        await RunAsync(node, "apply", "-f", second, "--name", "shop", "--wait");
        await AssertAsync("second", 2);

        // With an equal checksum, the CLI of 0.2.0 calls the object unchanged.
        var released = ManifestReader.Read("released", File.ReadAllText(DataFixture.Original("release-0.2.0/second-shop.yaml")));
        var checksum = Assert.Single(released.Manifests).Root.Annotation(ObjectMeta.Checksum);
        Assert.NotEmpty(checksum);
        Assert.Equal(checksum, (await node.GetAsync(WebPath)).AsObject().Annotation(ObjectMeta.Checksum));

        await RunAsync(node, "rollback", "shop", "--wait");
        await AssertAsync("first", 1);

        async Task AssertAsync(string label, int version)
        {
            var web = await node.GetAsync(WebPath);
            Assert.Contains($"web:{version}", web["spec"]!.ToJsonString());
            foreach (var part in (string[])["labels", "annotations"])
                Assert.Equal(
                    ["added", label, "stays"],
                    web["metadata"]![part]!.AsObject().Select(pair => pair.Key).Where(key => !key.Contains('/')).Order());
        }
    }

    [Fact]
    public async Task A_Compose_service_gets_its_address_by_a_plain_apply_and_stays_headless()
    {
        const string ServicePath = "api/v1/namespaces/net/services/app";
        await using var node = await ServedNode.StartAsync(data, options => options.UseImages());
        await ServedNode.UntilAsync(() => Task.FromResult(node.Node.IsSynced));
        Assert.Equal("", await AddressAsync());

        await RunAsync(node, "apply", "-f", DataFixture.Original("files/compose.yaml"));

        await ServedNode.UntilAsync(async () => await AddressAsync() != "");
        Assert.StartsWith("10.96.", await AddressAsync());
        Assert.Equal("None", (await node.GetAsync(ServicePath)).Below("spec", "clusterIP").AsText());

        async Task<string> AddressAsync() => (await node.GetAsync(ServicePath)).AsObject().Annotation(ServiceSpec.AssignedAnnotation);
    }

    [Fact]
    public async Task The_first_apply_of_a_host_resets_a_field_of_others_and_keeps_their_label()
    {
        await using var node = await ServedNode.StartAsync(data);
        await using var services = new ServiceCollection().AddSingleton<GossipNode>(node.Node).AddGossipManifests().BuildServiceProvider();

        await services.GetRequiredService<IGossipManifests>().ApplyAsync(File.ReadAllText(DataFixture.Original("files/host.yaml")));

        var cache = await node.GetAsync("apis/apps/v1/namespaces/default/deployments/cache");
        Assert.Equal(["added", "leaves", "stays"], cache.Below("metadata", "labels")!.AsObject().Select(label => label.Key).Order());
        Assert.Equal(5, cache.Below("spec", "minReadySeconds").AsInteger());
        Assert.Equal(10, cache.Below("spec", "revisionHistoryLimit").AsInteger());
    }

    static async Task<string> RunAsync(ServedNode node, params string[] arguments)
    {
        var run = await node.RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Output;
    }
}
