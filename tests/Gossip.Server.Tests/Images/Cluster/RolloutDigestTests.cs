using Gossip.Core.Kinds;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Cluster;

public sealed class RolloutDigestTests
{
    static readonly BuiltImage Old = BuiltImage.Of(BuiltLayer.Random(100, 1)), New = BuiltImage.Of(BuiltLayer.Random(100, 2));

    static Task DeployAsync(ImageCluster cluster, string image, int replicas, int revision = 1) => cluster.WriteAsync(
        DeploymentKind.Kind, "web", $$"""{"spec.replicas": {{replicas}}, {{ImageCluster.Template(image, revision)}} }""");

    public RolloutDigestTests() => TestSystem.RequireLinux("unpacking images");

    [Fact]
    public async Task Replicas_agree_although_the_tag_moves_with_every_request()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(4);
        var moves = 0;
        registry.Intercept = _ =>
        {
            registry.Add("web", "latest", BuiltImage.Of(BuiltLayer.Random(100, Interlocked.Increment(ref moves))));
            return Task.FromResult(false);
        };

        await DeployAsync(cluster, $"{registry.Host}/web", 8);

        var results = (await cluster.PullsAsync("web", 8)).Select(pull => pull.Result);
        Assert.StartsWith($"{registry.Host}/web@", Assert.Single(results.Distinct()));
    }

    [Fact]
    public async Task Later_replicas_run_the_first_digest_and_the_next_rollout_takes_the_new_one()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(3);
        var name = registry.Add("web", "latest", Old);
        await DeployAsync(cluster, name, 1);
        await cluster.PullsAsync("web", 1);
        registry.Add("web", "latest", New);

        await DeployAsync(cluster, name, 3);
        Assert.All(await cluster.PullsAsync("web", 3), pull => Assert.EndsWith($"@{Old.Digest}", pull.Result));

        await DeployAsync(cluster, name, 3, revision: 2);
        Assert.All((await cluster.PullsAsync("web", 6))[3..], pull => Assert.EndsWith($"@{New.Digest}", pull.Result));
        await cluster.UntilAsync(view => view.ObjectIndex.OfKind(ImageKinds.Pin).Count() == 1);
    }

    [Fact]
    public async Task A_digest_that_no_replica_could_pull_does_not_bind_them()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(1);
        var name = registry.Add("web", "1", BuiltImage.Of(Old.Layers, "{}", new Formats.Platform("linux", "s390x")));
        await DeployAsync(cluster, name, 2);
        Assert.All(await cluster.PullsAsync("web", 2), pull => Assert.Contains("is built for linux/s390x", pull.Result));
        registry.Add("web", "1", New);

        await DeployAsync(cluster, name, 3);

        Assert.EndsWith($"@{New.Digest}", (await cluster.PullsAsync("web", 3))[2].Result);
    }

    [Fact]
    public async Task The_only_replica_follows_the_tag_when_it_is_replaced()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(1);
        var name = registry.Add("web", "latest", Old);
        await DeployAsync(cluster, name, 1);
        var first = (await cluster.PullsAsync("web", 1))[0];
        registry.Add("web", "latest", New);

        await cluster.Nodes["n1"].AskAsync(new Core.Requests.DeleteObject(new(PodKind.Kind, "default", first.Pod), TimeSpan.Zero));
        await cluster.PullsAsync("web", 2);
        await DeployAsync(cluster, name, 2);

        Assert.All((await cluster.PullsAsync("web", 3))[1..], pull => Assert.EndsWith($"@{New.Digest}", pull.Result));
    }

    [Fact]
    public async Task A_workload_grows_onto_new_nodes_while_its_registry_is_down()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var cluster = await ImageCluster.StartAsync(2);
        var name = registry.Add("web", "1", Old);
        await cluster.WriteAsync(DaemonSetKind.Kind, "web", $"{{{ImageCluster.Template(name)}}}");
        await cluster.UntilAsync(view => view.Pods.Count(pod => pod.Ready) == 2);
        registry.Requests.Clear();

        await Task.WhenAll(cluster.AddAsync("n3"), cluster.AddAsync("n4"));

        Assert.All(await cluster.PullsAsync("web", 4), pull => Assert.EndsWith($"@{Old.Digest}", pull.Result));
        Assert.Empty(registry.Requests);
    }
}
