using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Cluster;

public sealed class PrivateImageTests
{
    const string Login = "team:secret";

    static readonly BuiltImage Image = BuiltImage.Of(BuiltLayer.Random(1000));

    public PrivateImageTests() => TestSystem.RequireLinux("unpacking images");

    [Fact]
    public async Task A_stored_image_is_given_only_to_pods_whose_credentials_could_pull_it()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(2);
        var (name, id) = (registry.Add("team/web", "1", Image), $"{registry.Host}/team/web@{Image.Digest}");
        registry.Login = Login;
        Assert.Equal(id, (await cluster.RunAsync("n1", name, login: Login)).Result);

        foreach (var (node, image, login) in from node in cluster.Nodes.Keys
                                             from image in new[] { name, id }
                                             from login in new[] { null, "team:guess" }
                                             select (node, image, login))
            Assert.StartsWith("ErrImagePull", (await cluster.RunAsync(node, image, login: login)).Result);
        Assert.StartsWith("ErrImageNeverPull", (await cluster.RunAsync("n1", name, "Never")).Result);

        registry.Login = "team:rotated";
        Assert.Equal(id, (await cluster.RunAsync("n2", name, login: registry.Login)).Result);
        Assert.Equal(0, registry.Downloads(Image.Layers[0].Descriptor.Digest)); // with the new login

        registry.Requests.Clear();
        Assert.Equal(id, (await cluster.RunAsync("n1", name, login: Login)).Result);
        Assert.Empty(registry.Requests);
        Assert.StartsWith("ErrImagePull", (await cluster.RunAsync("n1", name, "Always", Login)).Result);
    }

    [Fact]
    public async Task A_wake_runs_the_same_digest_without_asking_the_registry()
    {
        const string Template = """
            "spec.template": {"metadata": {"labels": {"app": "web"}, "annotations": {"start-check.gossip.dev/main": ""}},
              "spec": {"containers": [{"name": "main", "image": "IMAGE", "imagePullPolicy": "Always"}]}}
            """;
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(2);
        var template = Template.Replace("IMAGE", registry.Add("team/web", "1", Image), StringComparison.Ordinal);
        await cluster.WriteAsync(ServiceKind.Kind, "web", """{"spec.selector": {"app": "web"}, "spec.ports": [{"port": 80}]}""");
        await cluster.WriteAsync(
            DeploymentKind.Kind, "web", $$"""{"metadata.annotations": {"gossip.dev/idle-timeout": "1s"}, {{template}} }""");
        await cluster.UntilAsync(view => view.Pods.IsEmpty && view.Objects.Any(one => one.IsAsleep));

        registry.Login = Login;
        await cluster.WriteAsync(DeploymentKind.Kind, "web", $$"""{ {{template}} }""");
        Assert.All(await cluster.PullsAsync("web", 2), pull => Assert.EndsWith($"@{Image.Digest}", pull.Result));
    }

    [Fact]
    public async Task An_image_that_is_pushed_to_a_namespace_runs_only_there()
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        await cluster.WriteAsync(NamespaceKind.Kind, "shop", "{}");
        foreach (var repository in (string[])["shop/web", "acme/web"]) await cluster.PushAsync("n1", repository, "1", Image);

        Assert.EndsWith($"@{Image.Digest}", (await cluster.RunAsync("n1", "gossip.internal/acme/web:1")).Result);
        Assert.Contains("only for pods in the namespace shop", (await cluster.RunAsync("n1", "gossip.internal/shop/web:1")).Result);
        Assert.StartsWith("ErrImagePull", (await cluster.RunAsync("n1", $"gossip.internal/acme/other@{Image.Digest}")).Result);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task It_stays_private_after_the_namespace_is_deleted(bool isNamespaceFirst)
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        var shop = new ObjectName(NamespaceKind.Kind, "", "shop");
        if (!isNamespaceFirst) await cluster.PushAsync("n1", "shop/web", "1", Image);
        await cluster.WriteAsync(shop.Kind, shop.Name, "{}");
        if (isNamespaceFirst) await cluster.PushAsync("n1", "shop/web", "1", Image);
        else await cluster.UntilAsync(view => view.ObjectIndex.OfKind(ImageKinds.Owner).Any());

        await cluster.Nodes["n1"].AskAsync(new DeleteObject(shop, Grace: null));
        await cluster.UntilAsync(view => view.ObjectIndex.Find(shop) is null);

        Assert.Contains("only for pods in the namespace shop", (await cluster.RunAsync("n1", "gossip.internal/shop/web:1")).Result);
    }

    [Fact]
    public async Task A_manifest_elsewhere_that_names_a_private_layer_does_not_get_it()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var other = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(2);
        registry.Login = Login;
        await cluster.RunAsync("n1", registry.Add("team/web", "1", Image), login: Login);
        var layer = Image.Layers[0].Descriptor.Digest;
        var withoutLayer = Image with { Blobs = Image.Blobs.Where(blob => blob.Key != layer).ToDictionary() };
        var name = other.Add("team/web", "1", withoutLayer);

        foreach (var node in cluster.Nodes.Keys) Assert.StartsWith("ErrImagePull", (await cluster.RunAsync(node, name)).Result);

        var error = await Assert.ThrowsAsync<Pushed.PushException>(() => cluster.PushAsync("n1", "web", "1", withoutLayer));
        Assert.Equal(Pushed.PushError.BlobUnknown, error.Error);
    }
}
