using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Tests.Engines;
using Gossip.Tests.Images;

namespace Gossip.EndToEnd.Machines;

/// <summary>What Compose services keep, on each runtime that runs images.</summary>
[SystemTest]
public sealed class ComposeDataTests
{
    const string Project = """
        name: shop
        services:
          db:
            image: gossip.internal/box:1
            restart: always
            user: nobody:disk
            group_add: [video]
            environment: [VERSION]
            devices: ["/dev/fuse:/dev/mine"]
            volumes: [./data:/data, "./site:/site:ro", ./app.db:/app.db, ./conf:/conf, outer:/outer]
          replicas: {image: gossip.internal/box:1, restart: always, scale: 2}
          reader: {image: gossip.internal/box:1, restart: always, volumes_from: ["db:ro"]}
        volumes: {outer: }
        """;

    /// <summary>The container exits when it finds the file, and is healthy only while that is absent.</summary>
    const string Settings = """
        {"Cmd": ["sh", "-c", "until test -e /tmp/crash; do sleep 0.2; done; rm /tmp/crash; exit 1"],
         "Env": ["PATH=/bin"], "StopSignal": "SIGKILL",
         "Volumes": {"/cache": {}, "/outer/inner": {}},
         "Healthcheck": {"Test": ["CMD-SHELL", "test ! -e /tmp/crash"], "Interval": 1000000000}}
        """;

    const string LocalFiles = """
        mkdir -p data/base data/empty site; echo one >data/base/rows; ln -s base/rows data/link; touch app.db data/.hidden
        chown -Rh 65534:6 data app.db; chmod 700 data; chmod 600 data/base/rows
        head -c 1000000 /dev/zero >site/film; echo first >site/page
        mkdir -p conf/old; echo first >conf/level; touch conf/old/rule
        """;

    [Theory, InlineData("oci"), InlineData("docker"), InlineData("podman")]
    public async Task Files_are_copied_once_and_outlive_a_restart_and_a_new_version(string runtime)
    {
        if (runtime != "oci") FullRun.Require(FullRun.Costly);
        var obstacle = Link.Obstacle ?? DockerEngine.Obstacle ?? PodmanEngine.CurrentObstacle;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using TestEngine? engine = runtime switch
        {
            "docker" => new DockerEngine(link.Machines[0].Enter),
            "podman" => new PodmanEngine(link.Machines[0].Enter) { IsCurrent = true },
            _ => null,
        };
        if (engine is not null) await engine.StartAsync();
        await using var cluster = await MachineCluster.StartAsync(link, _ =>
        [
            .. runtime == "docker" ? [] : (string[])["--docker", "none"],
            .. engine is null ? [] : (string[])[$"--{runtime}", $"{engine.Endpoint}"],
        ]);
        var shell = await ShellAsync(cluster, Project);
        await shell(LocalFiles);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified); // no archive can hold one
        socket.Bind(new UnixDomainSocketEndPoint(Path.Combine(cluster.Folder, "project", "data", "db.sock")));
        Task<string> InAsync(string service, string script) => shell($"gossip exec -n shop {service} -- sh -ec '{script}'");

        Assert.Contains("./data is not on this machine, but in the volume shop-dir-data, on node node-1", await shell("VERSION=1 apply"));
        Assert.Equal("65534 6 6 44", await InAsync("db", "echo $(id -u) $(id -g) $(id -G)"));
        Assert.Equal(
            "65534:6:700 65534:6:600 .hidden base empty link one",
            await InAsync("db", "echo $(stat -c %u:%g:%a /data /data/base/rows) $(ls -A /data) $(cat /data/link)"));
        Assert.Equal("character special file", await InAsync("db", "stat -c %F /dev/mine"));
        const string Write =
            "for file in /data/base/rows /app.db /cache/rows /outer/inner/rows; do echo two >$file; done; rm /data/.hidden";
        await InAsync("db", Write);
        await InAsync("replicas", "echo two >/cache/rows; echo own >/tmp/file; touch /tmp/crash");
        await InAsync("db", "touch /tmp/crash");
        await LocalCluster.UntilAsync("both have restarted", async () =>
            (await cluster.GetAsync(0, "api/v1/namespaces/shop/pods"))["items"]!.AsArray().Count(pod =>
                pod!["status"]!["containerStatuses"]?[0] is { } status
                && (int)status["restartCount"]! == 1 && (bool)status["ready"]!) == 2);
        Assert.Equal("two own", await InAsync("replicas", "echo $(cat /cache/rows /tmp/file)"));

        await shell("echo second >conf/level; rm -r conf/old");
        Assert.Contains("filled only once", await shell("echo three >data/base/rows; echo second >site/page; VERSION=2 apply"));
        const string Read = "echo $(cat /data/link /app.db /cache/rows /outer/inner/rows /site/page) $(ls -A /data)";
        Assert.Equal("two two two two second base empty link", await InAsync("db", Read));
        Assert.Equal("two two two two second base empty link", await InAsync("reader", Read));
        Assert.Equal("second level", await InAsync("db", "echo $(cat /conf/level) $(ls /conf)"));
        Assert.DoesNotMatch("shop-data|app-db", await shell("gossip image list"));

        await shell("VERSION=2 gossip delete -f . --volumes; VERSION=2 apply");
        Assert.Equal("two from-image", await InAsync("db", "echo $(cat /data/link) $(ls /cache)"));
    }

    [Fact]
    public async Task A_moved_tag_of_a_registry_is_deployed_with_pull_and_a_crashing_one_replaces_no_replica()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var registry = await FakeRegistry.StartAsync();
        using var forward = link.Machines[0].Forward(registry.Url.Port);
        var tools = BuiltLayer.Of((await TestImage.ToolsTreeAsync()).ToArray());
        string Publish(string script) => registry.Add("web", "latest", BuiltImage.Of(
            [tools], $$"""{"Cmd": ["sh", "-c", "{{script}}"], "Env": ["PATH=/bin"], "StopSignal": "SIGKILL"}"""));
        await using var cluster = await MachineCluster.StartAsync(link, _ => ["--docker", "none"]);
        var image = Publish("echo one; sleep 1000");
        var shell = await ShellAsync(cluster, $$"""{name: shop, services: {web: {image: "{{image}}", restart: always} } }""");
        await shell("apply");

        Publish("echo two; sleep 1000");
        Assert.Contains("apply with --pull", await shell("apply"));
        Assert.NotEqual(await shell("gossip plan -f ."), await shell("gossip plan -f . --pull"));
        await shell("gossip apply -f . --pull --wait");
        Assert.Contains("two", await shell("gossip logs web"));

        Publish("echo no such table; sleep 3; exit 1");
        Assert.Contains("no such table", await shell("if gossip apply -f . --pull --wait 2>&1; then exit 1; fi"));
        Assert.Contains("two", await shell("gossip logs web"));
        await shell("gossip rollback shop --wait");
    }

    [Fact]
    public async Task A_service_that_writes_to_a_path_of_its_machine_waits_for_that_machine()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await MachineCluster.StartAsync(link);
        // Nothing is written there, and /tmp would count as each node's own.
        var shell = await ShellAsync(cluster, "{name: shop, services: {db: {image: gossip.internal/box:1, volumes: [/srv:/data]}}}");
        async Task<JsonNode?[]> PodsAsync() => [.. (await cluster.GetAsync(0, "api/v1/namespaces/shop/pods"))["items"]!.AsArray()];

        var said = await shell("apply");
        var node = (string)Assert.Single(await PodsAsync())!["spec"]!["nodeName"]!;
        Assert.Contains($"the services that mount /srv stay with its files, on node {node}", said);

        await cluster.KubectlAsync(0, "cordon", node);
        await cluster.KubectlAsync(0, "-n", "shop", "delete", "pods", "--all");
        await LocalCluster.UntilAsync("its pod is unschedulable", async () =>
            await PodsAsync() is [{ } pod] && $"{pod["status"]}".Contains("Unschedulable", StringComparison.Ordinal));
        await cluster.KubectlAsync(0, "uncordon", node);
        await shell("apply");
        Assert.Equal(node, (string)Assert.Single(await PodsAsync())!["spec"]!["nodeName"]!);
    }

    /// <summary>No image can be pulled on these machines, and the node runs none, so nothing of those applications ever starts.</summary>
    [Fact]
    [Costly("ComposeMappingTests")]
    public async Task Published_applications_apply_unmodified_and_again_without_a_change()
    {
        var files = Directory.GetFiles(ThirdPartyData.Apps.FindOrSkip(), "compose.yaml", SearchOption.AllDirectories);
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        Assert.NotEmpty(files);
        await using var link = await Link.CreateAsync(1);
        await link.Machines[0].RunAsync("ip", "route", "delete", "default"); // or each registry's name would take a timeout
        await using var cluster = await MachineCluster.StartAsync(link, _ => ["--docker", "none", "--oci", "off"]);
        foreach (var file in files)
        {
            string[] apply = ["env", $"HOME={cluster.Folder}", GossipProgram.Executable, "apply", "-f", file, "--server", Server];
            Assert.Contains(" created", await link.Machines[0].RunAsync(apply));
            Assert.DoesNotMatch("created|replaced", await link.Machines[0].RunAsync(apply));
        }
    }

    /// <summary>The corpus has no sources, so a script stands in for the builder. Eight files lack a password file.</summary>
    [Fact]
    [Costly("ComposeMappingTests")]
    public async Task The_complete_files_of_the_Compose_corpus_apply_unless_they_need_WebAssembly()
    {
        var files = Directory.GetFiles(
            Path.Combine(ThirdPartyData.Formats.FindOrSkip(), "compose"), "*compose.y*ml", SearchOption.AllDirectories);
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await link.Machines[0].RunAsync("ip", "route", "delete", "default");
        await using var cluster = await MachineCluster.StartAsync(link, _ => ["--docker", "none", "--oci", "off"]);
        var shell = await ShellAsync(cluster, "");
        await shell("""printf '#!/bin/sh\n[ $1 != save ] || tar -c -C ../image .\n' >builder; chmod +x builder""");
        List<string> errors = [];
        foreach (var file in files)
            errors.Add(await shell($"HOME=$PWD GOSSIP_BUILDER=$PWD/builder gossip apply -f '{file}' >log 2>&1 || cat log"));
        Assert.All(errors, error => Assert.Matches(@"^$|password\.txt, which is not a file|\.runtime: is not supported", error));
        Assert.Equal(29, errors.Count(error => error == ""));
    }

    const string Server = "http://127.0.0.1:8080";

    /// <summary>Pushes the image, and returns a shell in the project's directory that has the commands gossip and apply.</summary>
    static async Task<Func<string, Task<string>>> ShellAsync(MachineCluster cluster, string project)
    {
        var directory = Directory.CreateDirectory(Path.Combine(cluster.Folder, "project")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "compose.yaml"), project);
        var files = new TarBuilder().File("etc/group", "root:x:0:\ndisk:x:6:\nvideo:x:44:\n").Directory("cache", "777")
            .File("cache/from-image").Directory("outer", "777").Directory("outer/inner", "777");
        BuiltImage.Of([BuiltLayer.Of((await TestImage.ToolsTreeAsync()).ToArray()), BuiltLayer.Of(files)], Settings)
            .WriteLayout(Path.Combine(cluster.Folder, "image"), "1");
        var prelude = $$"""
            cd {{directory}}; export GOSSIP_SERVER={{Server}}
            gossip() { {{GossipProgram.Executable}} "$@"; }; apply() { gossip apply -f . --wait 2>&1; }

            """;
        async Task<string> RunAsync(string script) => (await cluster.Link.Machines[0].RunAsync("bash", "-ec", prelude + script)).Trim();
        await RunAsync("gossip image push ../image box:1");
        return RunAsync;
    }
}
