using System.Collections.Concurrent;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Topology;
using Gossip.Images.Formats;
using Gossip.Node.Streams;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Cluster;

/// <summary>The nodes n1, n2 and n3 are in zone 0, the next three in zone 1, and so on.</summary>
public sealed class ZoneTests
{
    static readonly BuiltImage Image = BuiltImage.Of(BuiltLayer.Random(400_000, 1));

    readonly ConcurrentQueue<(string From, string To)> copies = [];

    public ZoneTests() => TestSystem.RequireLinux("unpacking images");

    static Digest Layer => Image.Layers[0].Descriptor.Digest;

    /// <summary>The zone that the layer has entered, for each copy between zones.</summary>
    int[] Crossings => [.. copies.Where(copy => ZoneOf(copy.From) != ZoneOf(copy.To)).Select(copy => ZoneOf(copy.To)).Order()];

    static int ZoneOf(string node) => (node[1] - '1') / 3;

    Task<ImageCluster> StartAsync(int zones) => ImageCluster.StartAsync(3 * zones, options =>
    {
        options.Labels[Siblings.ZoneLabel] = $"z{ZoneOf(options.Name!)}";
        options.Images = new Observed(options.Images!, copies);
    });

    static Task RunEverywhereAsync(ImageCluster cluster, string image) =>
        cluster.WriteAsync(DaemonSetKind.Kind, "web", $"{{{ImageCluster.Template(image)}}}");

    [Fact]
    public async Task A_layer_that_all_nodes_pull_at_once_enters_each_zone_once()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await StartAsync(zones: 3);

        await RunEverywhereAsync(cluster, registry.Add("web", "1", Image));

        Assert.All(await cluster.PullsAsync("web", 9), pull => Assert.EndsWith($"@{Image.Digest}", pull.Result));
        Assert.Equal(1, registry.Downloads(Layer));
        Assert.Equal((2, 2), (Crossings.Length, Crossings.Distinct().Count()));
    }

    [Fact]
    public async Task A_pushed_layer_enters_each_other_zone_once()
    {
        await using var cluster = await StartAsync(zones: 3);
        await cluster.PushAsync("n1", "web", "1", Image);

        await RunEverywhereAsync(cluster, "gossip.internal/web:1");

        Assert.All(await cluster.PullsAsync("web", 9), pull => Assert.EndsWith($"@{Image.Digest}", pull.Result));
        Assert.Equal([1, 2], Crossings);
    }

    [Fact]
    public async Task The_second_copy_of_a_push_takes_a_layer_that_its_zone_has()
    {
        await using var cluster = await StartAsync(zones: 2);
        var second = (await cluster.RankedAsync("web")).First(node => ZoneOf(node) == 1);
        await cluster[second == "n4" ? "n5" : "n4"].Blobs.WriteAsync(Layer, Image.Blobs[Layer], default);

        await cluster.PushAsync("n1", "web", "1", Image);

        await cluster.UntilHeldByAsync("web", Image, "n1", second);
        Assert.Empty(Crossings);
    }

    [Fact]
    public async Task One_neighbour_takes_over_when_the_node_that_fetches_for_the_zone_dies()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await StartAsync(zones: 2);
        var name = registry.Add("web", "1", Image);

        // It is also the zone's tracker, so the others lose their place in the queue too.
        var first = (await cluster.RankedAsync($"{registry.Host}@{Layer}")).First(node => ZoneOf(node) == 1);
        var asked = new TaskCompletionSource();
        registry.Intercept = async context =>
        {
            if (!context.Request.Path.Value!.EndsWith($"{Layer}") || !asked.TrySetResult()) return false;
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return true;
        };
        await cluster.WriteAsync(
            PodKind.Kind, "first", $$"""{"spec.nodeName": "{{first}}", "spec.containers": [{"name": "main", "image": "{{name}}"}]}""");
        await asked.Task;
        await RunEverywhereAsync(cluster, name);
        await cluster.UntilAsync(_ => cluster.Nodes.Keys.All(node => File.Exists(cluster.PathOf(node, Image.Manifest.Config!.Digest))));

        await cluster.KillAsync(first);

        await cluster.UntilAsync(_ => cluster.Holding(Image).Length == 5);
        Assert.InRange(Crossings.Length, 0, 1);
    }

    sealed class Observed(IImageSettings inner, ConcurrentQueue<(string From, string To)> copies) : IImageSettings
    {
        public IImageService Create(RuntimeFacts facts, ClusterLink cluster) => inner.Create(
            facts with
            {
                Note = note =>
                {
                    if (note.Event == "BlobCopied" && note.Subject == $"{Layer}") copies.Enqueue((note.Detail[^2..], cluster.Node));
                },
            },
            cluster);
    }
}
