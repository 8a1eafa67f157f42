using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Tests.Engines;
using Gossip.Tests.Images;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>An engine beside its node's image store.</summary>
public abstract class EngineImagesContract(EngineFixture fixture) : EngineContract(fixture)
{
    [Fact]
    public async Task A_pushed_image_is_loaded_from_other_nodes_and_a_moved_tag_is_followed()
    {
        await using var cluster = await ImageCluster.StartAsync(3);
        var nodes = await cluster.RankedAsync("shop/web");
        ImageSource = cluster[nodes[2]];
        await RestartRuntimeAsync();
        var tools = BuiltLayer.Of((await TestImage.ToolsTreeAsync()).ToArray());

        foreach (var packing in (Packing[])[Packing.Zstd, Packing.None])
        {
            var image = BuiltImage.Of(tools, BuiltLayer.Of(new TarBuilder().File("version", $"{packing}"), packing));
            await cluster.PushAsync(nodes[0], "shop/web", "1", image);

            var launch = Launch(Shell("main", "cat /version") with { Image = "gossip.internal/shop/web:1" });
            Assert.Equal($"{packing}", await OutputOfAsync(launch));
        }
    }

    [Fact]
    public async Task A_replica_runs_the_digest_of_the_first_although_the_engine_has_the_moved_tag()
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        using var registry = new RegistryStub(Fixture.Machine, "user", "secret", await TestImage.ToolsTreeAsync());
        var (image, login) = ($"{registry.Host}/moving/tools:latest", new RegistryCredential(registry.Host, "user", "secret"));
        // No node takes these pods, so the test starts them itself.
        await cluster.WriteAsync(DeploymentKind.Kind, "web", $$"""
            {"spec.replicas": 2, "spec.template": {"spec": {"nodeName": "none", "containers": [{"name": "main", "image": "{{image}}"}]} } }
            """);
        var replicas = (await cluster.Nodes["n1"].LookAsync()).Pods;
        ImageSource = cluster["n1"];
        await RestartRuntimeAsync();
        PodLaunch Pod() => Launch(Shell("main", "printf $VERSION") with { Image = image, PullPolicy = PullPolicy.Always });

        registry.Publish("""{"Env":["VERSION=first"]}""");
        Assert.Equal("first", await OutputOfAsync(Pod() with { Pod = new PodRun(replicas[0].Id, new Epoch(1)) }, login));
        registry.Publish("""{"Env":["VERSION=second"]}""");

        Assert.Equal("second", await OutputOfAsync(Pod(), login));
        Assert.Equal("first", await OutputOfAsync(Pod() with { Pod = new PodRun(replicas[1].Id, new Epoch(1)) }, login));
    }

    async Task<string> OutputOfAsync(PodLaunch launch, params RegistryCredential[] logins)
    {
        await PrepareAsync(launch);
        await Runtime.StartContainerAsync(launch.Pod, new ContainerStart("main", 0, [], [.. logins]), default);
        Assert.Empty(Reports.All.OfType<ContainerNotStarted>());
        await Reports.Await<ContainerExited>(exited => exited.Pod == launch.Pod);
        return (await LogAsync(launch.Pod, "main")).TrimEnd();
    }
}
