using Gossip.Core.Kinds;
using Gossip.Images.Pushed;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Cluster;

public sealed class PushedImageTests
{
    const string Web = "shop/web";

    static readonly BuiltImage Image = BuiltImage.Of(BuiltLayer.Random(300_000, 1), BuiltLayer.Random(100, 2));

    public PushedImageTests() => TestSystem.RequireLinux("unpacking images");

    [Fact]
    public async Task A_push_returns_when_two_nodes_hold_it_and_any_node_runs_it()
    {
        await using var cluster = await ImageCluster.StartAsync(4);
        var nodes = await cluster.RankedAsync(Web);

        await cluster.PushAsync(nodes[3], Web, "1", Image);

        Assert.Equal(new[] { nodes[0], nodes[3] }.Order(), cluster.Holding(Image));
        await cluster.KillAsync(nodes[3]);
        Assert.Equal($"gossip.internal/{Web}@{Image.Digest}", (await cluster.RunAsync(nodes[2], $"gossip.internal/{Web}:1")).Result);
        Assert.Contains("gossip image push", (await cluster.RunAsync(nodes[2], $"gossip.internal/{Web}:2")).Result);
    }

    [Fact]
    public async Task A_lone_node_takes_a_push_and_the_next_node_gets_a_copy()
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        await cluster.PushAsync("n1", Web, "1", Image);

        await cluster.AddAsync("n2");

        await cluster.UntilHeldByAsync(Web, Image, "n1", "n2");
        Assert.Equal(["n1", "n2"], cluster.Holding(Image));
    }

    [Fact]
    public async Task A_push_fails_and_leaves_no_image_while_the_other_node_is_down()
    {
        await using var cluster = await ImageCluster.StartAsync(2);
        await cluster.KillAsync("n2");

        var error = await Assert.ThrowsAsync<PushException>(() => cluster.PushAsync("n1", Web, "1", Image));

        Assert.Equal(PushError.Unavailable, error.Error);
        Assert.Empty((await cluster["n1"].Pushed.CatalogAsync(default)).Repositories);
    }

    [Fact, SystemTest]
    public async Task Copies_are_restored_after_each_loss_and_a_surplus_is_given_up()
    {
        await using var cluster = await ImageCluster.StartAsync(4);
        var nodes = await cluster.RankedAsync(Web);
        await cluster.PushAsync(nodes[0], Web, "1", Image);

        await cluster.KillAsync(nodes[0]);
        await cluster.UntilHeldByAsync(Web, Image, nodes[1], nodes[2]);
        await cluster.LeaveAsync(nodes[1]);
        await cluster.UntilHeldByAsync(Web, Image, nodes[2], nodes[3]);
        Assert.Equal(nodes[2..].Order(), cluster.Holding(Image));

        await cluster.AddAsync(nodes[0]);
        await cluster.UntilAsync(view => new ImageCatalog(view) is var catalog && catalog.All.All(one => catalog.LiveCopies(one) == 2));
        var catalog = await cluster[nodes[0]].Pushed.CatalogAsync(default);
        Assert.Subset(cluster.Holding(Image).ToHashSet(), catalog.All.Single().Holders.ToHashSet());
    }

    [Fact]
    public async Task A_cordoned_holder_gets_a_replacement()
    {
        await using var cluster = await ImageCluster.StartAsync(3);
        var nodes = await cluster.RankedAsync(Web);
        await cluster.PushAsync(nodes[0], Web, "1", Image);

        await cluster.WriteAsync(NodeKind.Kind, nodes[0], """{"spec.unschedulable": true}""");
        await cluster.UntilHeldByAsync(Web, Image, nodes);

        await cluster.WriteAsync(NodeKind.Kind, nodes[0], """{"spec.unschedulable": false}""");
        await cluster.UntilHeldByAsync(Web, Image, nodes[..2]);
    }

    [Fact]
    public async Task A_copy_that_rotted_is_replaced_when_a_node_trips_over_it()
    {
        await using var cluster = await ImageCluster.StartAsync(3);
        var nodes = await cluster.RankedAsync(Web);
        await cluster.PushAsync(nodes[0], Web, "1", Image);
        var (first, layer) = (nodes[..2].Min()!, Image.Layers[0]);
        File.WriteAllBytes(cluster.PathOf(first, layer.Descriptor.Digest), new byte[layer.Blob.Length]);

        Assert.EndsWith($"@{Image.Digest}", (await cluster.RunAsync(nodes[2], $"gossip.internal/{Web}:1")).Result);

        await cluster.UntilAsync(_ => cluster[first].Blobs.SizeOf(layer.Descriptor.Digest) is not null && IsWhole());

        bool IsWhole()
        {
            using var file = cluster[first].Blobs.Open(layer.Descriptor.Digest);
            return file is not null && file.ReadByte() == layer.Blob[0];
        }
    }

    [Fact]
    public async Task Only_holders_keep_the_blobs_from_collection_until_a_copy_is_missing()
    {
        await using var cluster = await ImageCluster.StartAsync(3);
        var nodes = await cluster.RankedAsync(Web);
        await cluster.PushAsync(nodes[0], Web, "1", Image);
        await cluster.UntilHeldByAsync(Web, Image, nodes[..2]);

        var kept = await Task.WhenAll(nodes.Select(async node => (await cluster[node].Pushed.CatalogAsync(default)).Kept.Count));
        Assert.Equal([4, 4, 0], kept);

        var view = await cluster.Nodes[nodes[2]].LookAsync();
        Assert.Equal(4, new ImageCatalog(view with { Nodes = view.Nodes.RemoveAll(node => node.Member.Name == nodes[0]) }).Kept.Count);
    }

    [Fact]
    public async Task Removing_the_last_tag_removes_the_index_and_the_manifests_that_only_it_has()
    {
        await using var cluster = await ImageCluster.StartAsync(2);
        var other = BuiltImage.Of([BuiltLayer.Random(10)], "{}", new Formats.Platform("linux", "s390x"));
        var index = BuiltImage.Index(Image, other);
        await cluster.PushAsync("n1", Web, "1", index);
        await cluster.PushAsync("n2", Web, "stable", index);
        await cluster.PushAsync("n2", Web, "mainframe", other);
        var pushed = cluster["n2"].Pushed;

        await pushed.RemoveAsync(Web, "1", default);
        Assert.Equal(3, (await pushed.CatalogAsync(default)).All.Count());
        await pushed.RemoveAsync(Web, "stable", default);

        await cluster.UntilAsync(view => new ImageCatalog(view).All.Select(manifest => manifest.Digest).SequenceEqual([other.Digest]));
        await cluster.PushAsync("n1", Web, "1", index);
        Assert.Equal(index.Digest, (await pushed.FindAsync(Web, "1", default))?.Digest);
    }
}
