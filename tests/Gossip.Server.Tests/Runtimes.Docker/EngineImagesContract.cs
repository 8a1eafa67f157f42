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
        var replicas = await ReplicasAsync(cluster, image);
        PodLaunch Pod() => Launch(Shell("main", "printf $VERSION") with { Image = image, PullPolicy = PullPolicy.Always });

        registry.Publish("""{"Env":["VERSION=first"]}""");
        Assert.Equal("first", await OutputOfAsync(Pod() with { Pod = replicas[0] }, login));
        registry.Publish("""{"Env":["VERSION=second"]}""");

        Assert.Equal("second", await OutputOfAsync(Pod(), login));
        Assert.Equal("first", await OutputOfAsync(Pod() with { Pod = replicas[1] }, login));
    }

    [Fact]
    public async Task A_replica_runs_the_pinned_digest_after_its_tag_has_moved_and_the_registry_has_gone()
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        PodRun[] replicas;
        string image;
        RegistryCredential login;
        using (var registry = new RegistryStub(Fixture.Machine, "user", "secret", await TestImage.ToolsTreeAsync()))
        {
            (image, login) = ($"{registry.Host}/gone/tools:1", new RegistryCredential(registry.Host, "user", "secret"));
            replicas = await ReplicasAsync(cluster, image);
            registry.Publish("""{"Env":["VERSION=pinned"]}""");
            Assert.Equal("pinned", await OutputOfAsync(VersionPod(image) with { Pod = replicas[0] }, login));
        }
        await BuildAsync(image, "rebuilt");

        Assert.Equal("pinned", await OutputOfAsync(VersionPod(image) with { Pod = replicas[1] }, login));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replica_runs_an_image_that_was_built_again_on_the_engine(bool hasStoredPin)
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        var image = $"localhost/built-{(hasStoredPin ? "pinned" : "free")}:1";
        var replicas = await ReplicasAsync(cluster, image);
        await BuildAsync(image, "first");
        var first = VersionPod(image) with { Pod = replicas[0] };
        var request = new ImageRequest(first, first.Template.Containers[0], [], (_, _) => { });
        Assert.Equal("first", await OutputOfAsync(first));
        Assert.Null(await ImageSource!.FindPinAsync(request, default));
        // An earlier release stored the digest of a build, which no registry has.
        if (hasStoredPin) await ImageSource.PinAsync(request, [await IdOfAsync(image)], default);

        await BuildAsync(image, "second");

        Assert.Equal("second", await OutputOfAsync(VersionPod(image) with { Pod = replicas[1] }));
    }

    [Fact]
    public async Task An_image_that_the_owner_pulled_earlier_yields_to_the_pin()
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        using var registry = new RegistryStub(Fixture.Machine, "user", "secret", await TestImage.ToolsTreeAsync());
        var (image, login) = ($"{registry.Host}/stale/tools:1", new RegistryCredential(registry.Host, "user", "secret"));
        var launch = VersionPod(image) with { Pod = (await ReplicasAsync(cluster, image))[0] };
        registry.Publish("""{"Env":["VERSION=stale"]}""");
        await Engine.Client.Images.CreateImageAsync(
            new() { FromImage = $"{registry.Host}/stale/tools", Tag = "1" },
            new() { Username = "user", Password = "secret", ServerAddress = registry.Host }, new Complaints());
        var current = registry.Publish("""{"Env":["VERSION=current"]}""");
        await ImageSource!.PinAsync(new ImageRequest(launch, launch.Template.Containers[0], [], (_, _) => { }), [current], default);

        Assert.Equal("current", await OutputOfAsync(launch, login));
    }

    [Fact]
    public async Task A_pulled_image_runs_only_for_pods_that_could_pull_it()
    {
        using var registry = new RegistryStub(Fixture.Machine, "user", "secret", await TestImage.ToolsTreeAsync());
        var (image, login) = ($"{registry.Host}/closed/tools:1", new RegistryCredential(registry.Host, "user", "secret"));
        registry.Publish("""{"Env":["VERSION=private"]}""");
        PodLaunch Pod(string name, PullPolicy policy) =>
            Launch(Shell("main", "printf $VERSION") with { Image = name, PullPolicy = policy });
        Assert.Equal("private", await OutputOfAsync(Pod(image, PullPolicy.IfNotPresent), login));
        await RestartRuntimeAsync();
        Assert.Equal("private", await OutputOfAsync(Pod(image, PullPolicy.Never), login));

        Assert.Equal("ErrImagePull", await RefusalOfAsync(Pod(image, PullPolicy.IfNotPresent)));
        Assert.Equal("ErrImagePull", await RefusalOfAsync(Pod(image, PullPolicy.IfNotPresent), login with { Password = "guess" }));
        Assert.Equal("ErrImageNeverPull", await RefusalOfAsync(Pod(image, PullPolicy.Never)));
        Assert.Equal("ErrImageNeverPull", await RefusalOfAsync(Pod(await IdOfAsync(image), PullPolicy.Never)));
    }

    [Fact]
    public async Task A_pushed_image_cannot_be_run_by_its_id()
    {
        await using var cluster = await ImageCluster.StartAsync(1);
        ImageSource = cluster["n1"];
        await RestartRuntimeAsync();
        var tools = BuiltLayer.Of((await TestImage.ToolsTreeAsync()).ToArray());
        var image = BuiltImage.Of(tools, BuiltLayer.Of(new TarBuilder().File("version", "hidden")));
        await cluster.PushAsync("n1", "hidden", "1", image);
        var launch = Launch(Shell("main", "cat /version") with { Image = "gossip.internal/hidden:1" });
        Assert.Equal("hidden", await OutputOfAsync(launch));

        var id = await IdOfAsync($"gossip.internal/hidden:sha256-{image.Digest.Hex}");

        var byId = Launch(Shell("main", "true") with { Image = id, PullPolicy = PullPolicy.Never });
        Assert.Equal("ErrImageNeverPull", await RefusalOfAsync(byId));
    }

    /// <summary>The two pods of a Deployment. No node takes them, so the test starts them itself.</summary>
    async Task<PodRun[]> ReplicasAsync(ImageCluster cluster, string image)
    {
        await cluster.WriteAsync(DeploymentKind.Kind, "web", $$"""
            {"spec.replicas": 2, "spec.template": {"spec": {"nodeName": "none", "containers": [{"name": "main", "image": "{{image}}"}]} } }
            """);
        ImageSource = cluster["n1"];
        await RestartRuntimeAsync();
        return [.. (await cluster.Nodes["n1"].LookAsync()).Pods.Select(pod => new PodRun(pod.Id, new Epoch(1)))];
    }

    PodLaunch VersionPod(string image) =>
        Launch(Shell("main", "printf $VERSION") with { Image = image, PullPolicy = PullPolicy.IfNotPresent });

    async Task BuildAsync(string image, string version) =>
        await Engine.Client.ImportAsync(image, await TestImage.ToolsTreeAsync(), $"ENV VERSION={version}");

    async Task<string> IdOfAsync(string image) => (await Engine.Client.Images.InspectImageAsync(image)).ID;

    async Task<string> RefusalOfAsync(PodLaunch launch, params RegistryCredential[] logins)
    {
        await PrepareAsync(launch);
        await Runtime.StartContainerAsync(launch.Pod, new ContainerStart("main", 0, [], [.. logins]), default);
        return (await Reports.Await<ContainerNotStarted>(refused => refused.Pod == launch.Pod)).Reason;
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
