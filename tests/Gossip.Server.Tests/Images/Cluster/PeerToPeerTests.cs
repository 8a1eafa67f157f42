using Gossip.Core.Kinds;
using Gossip.Images.Formats;
using Gossip.Node;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Cluster;

public sealed class PeerToPeerTests
{
    static readonly BuiltImage Image = BuiltImage.Of(BuiltLayer.Random(400_000, 1), BuiltLayer.Random(1000, 2));

    static Digest Layer => Image.Layers[0].Descriptor.Digest;

    public PeerToPeerTests() => TestSystem.RequireLinux("unpacking images");

    [Fact]
    public async Task Ten_nodes_that_start_one_image_cost_the_registry_each_blob_once()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(10);
        var index = BuiltImage.Index(BuiltImage.Of([BuiltLayer.Random(10, 3)], "{}", new Platform("linux", "s390x")), Image);

        await cluster.WriteAsync(DaemonSetKind.Kind, "web", $"{{{ImageCluster.Template(registry.Add("web", "1", index))}}}");

        var pulls = await cluster.PullsAsync("web", 10);
        Assert.All(pulls, pull => Assert.Equal($"{registry.Host}/web@{index.Digest}", pull.Result));
        Assert.All(Image.Blobs.Keys.Append(Image.Digest).Append(index.Digest), blob => Assert.Equal(1, registry.Downloads(blob)));
        Assert.Equal(9, pulls.Count(pull => pull.Events[^1].EndsWith("(0 MB from the registry, 0.4 MB from other nodes)")));
    }

    [Fact]
    public async Task Layers_travel_over_the_Lidgren_transport_too()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(3, options => options.UseLidgren());

        await cluster.WriteAsync(DaemonSetKind.Kind, "web", $"{{{ImageCluster.Template(registry.Add("web", "1", Image))}}}");

        Assert.All(await cluster.PullsAsync("web", 3), pull => Assert.EndsWith($"@{Image.Digest}", pull.Result));
        Assert.Equal(1, registry.Downloads(Layer));
    }

    [Fact]
    public async Task A_peer_that_sends_other_bytes_costs_one_retry_and_deletes_its_copy()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(3);
        var name = registry.Add("web", "1", Image);
        await cluster.RunAsync("n1", name);
        await cluster.RunAsync("n2", name);
        File.WriteAllBytes(cluster.PathOf("n2", Layer), new byte[Image.Layers[0].Blob.Length]);

        var pull = await cluster.RunAsync("n3", name);

        Assert.EndsWith($"@{Image.Digest}", pull.Result);
        Assert.Equal(1, registry.Downloads(Layer));
        await cluster.UntilAsync(_ => !File.Exists(cluster.PathOf("n2", Layer)));
    }

    [Theory]
    [InlineData(0, 2)] // The next tracker knows no holder.
    [InlineData(1, 1)]
    public async Task A_node_that_has_just_died_does_not_stop_a_pull(int rank, int downloads)
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(4);
        var name = registry.Add("web", "1", Image);
        var nodes = await cluster.RankedAsync($"{registry.Host}@{Layer}");
        await cluster.RunAsync(nodes[2], name);
        await cluster.RunAsync(nodes[1], name);

        await cluster.KillAsync(nodes[rank]);

        Assert.EndsWith($"@{Image.Digest}", (await cluster.RunAsync(nodes[3], name)).Result);
        Assert.Equal(downloads, registry.Downloads(Layer));
    }

    [Fact]
    public async Task Another_node_takes_over_when_the_one_that_downloads_dies()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(3);
        var name = registry.Add("web", "1", Image);
        var nodes = await cluster.RankedAsync($"{registry.Host}@{Layer}");
        var asked = new TaskCompletionSource();
        registry.Intercept = async context =>
        {
            if (!context.Request.Path.Value!.EndsWith($"{Layer}") || !asked.TrySetResult()) return false;
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return true;
        };
        await cluster.WriteAsync(
            PodKind.Kind, "first", $$"""{"spec.nodeName": "{{nodes[1]}}", "spec.containers": [{"name": "main", "image": "{{name}}"}]}""");
        await asked.Task;
        await cluster.WriteAsync(
            PodKind.Kind, "second", $$"""{"spec.nodeName": "{{nodes[2]}}", "spec.containers": [{"name": "main", "image": "{{name}}"}]}""");
        await cluster.UntilAsync(_ => File.Exists(cluster.PathOf(nodes[2], Image.Manifest.Config!.Digest)));

        await cluster.KillAsync(nodes[1]);

        Assert.EndsWith($"@{Image.Digest}", (await cluster.PullsAsync("second", 1))[0].Result);
    }
}
