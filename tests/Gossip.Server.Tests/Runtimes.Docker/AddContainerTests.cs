using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Options;

namespace Gossip.Runtimes.Docker.Tests;

public sealed class AddContainerTests
{
    [SystemTest]
    [Fact]
    public async Task A_declared_container_reaches_the_engine_as_written()
    {
        await using var engine = new FakeEngine();
        var options = new GossipOptions { Name = "a", Keyring = Keyring.Generate(), Port = 0, Docker = engine.Endpoint };
        options.AddContainer("cache", "redis:7", configure: container => container.Requests(cpu: "100m").Limits(memory: "64Mi")
            .WithCommand("redis-server").WithArguments("--save", "").WithEnvironment("PASSWORD", "pa$$word")
            .WithPort(6379, hostPort: 16379));
        await using var node = new GossipNode(Options.Create(options));

        await node.StartAsync(default);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (var view = await node.LookAsync(); !view.Pods.Any(pod => pod.Ready);)
            view = await node.ChangesSinceAsync(view.Version, timeout.Token);

        JsonNode[] created =
        [
            .. engine.Requests.Where(request => request.Path.EndsWith("/containers/create", StringComparison.Ordinal))
                .Select(request => JsonNode.Parse(request.Body)!),
        ];
        var (sandbox, main) = (created[0], created[^1]);
        Assert.Equal("16379", (string?)sandbox["HostConfig"]!["PortBindings"]!["6379/tcp"]![0]!["HostPort"]);
        Assert.EndsWith("redis:7", (string?)main["Image"], StringComparison.Ordinal);
        Assert.Equal(["redis-server", "--save", ""], Texts(main["Entrypoint"]).Concat(Texts(main["Cmd"])));
        Assert.Contains("PASSWORD=pa$$word", Texts(main["Env"]));
        Assert.Equal(64 << 20, (long)main["HostConfig"]!["Memory"]!);

        static IEnumerable<string> Texts(JsonNode? array) => array?.AsArray().GetValues<string>() ?? [];
    }

    [Fact]
    public void Bad_values_are_named_at_the_start()
    {
        var options = new GossipOptions { Keyring = Keyring.Generate() }
            .AddContainer("a", "Not An Image", configure: container =>
                container.WithEnvironment("A=B", "").WithPort(70000).WithPort(53, protocol: ProtocolType.Icmp).Limits(memory: "lots"))
            .AddContainer("b", "redis:7", configure: container => container.Requests(cpu: "2").Limits(cpu: "1"));

        string[] expected =
        [
            "a: 'Not An Image' is not an image name", "a: WithEnvironment: 'A=B'", "a: WithPort: 70000 is not a port",
            "a: WithPort: Icmp is neither", "a: Limits: memory: \"lots\"", "b: spec.containers[0].resources",
        ];
        Assert.Equal(expected, new GossipOptionsCheck().Validate(null, options).Failures!,
            (start, error) => error.StartsWith($"Workloads: {start}", StringComparison.Ordinal));
    }

    [Fact]
    public void The_default_engine_is_that_of_the_environment()
    {
        Assert.Equal("unix:///var/run/docker.sock", GossipContainers.DefaultEngine(null).ToString());
        Assert.Equal("unix:///run/user/1000/docker.sock", GossipContainers.DefaultEngine("unix:///run/user/1000/docker.sock").ToString());
        Assert.Equal("Docker", Assert.Throws<GossipStartException>(() => GossipContainers.DefaultEngine("ssh://build")).Option);
    }
}
