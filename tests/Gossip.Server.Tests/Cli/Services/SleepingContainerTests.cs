using Gossip.Cli.Demo;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Networking;
using Gossip.Node;
using Gossip.Node.Cluster;
using Gossip.Node.Sealing;
using Gossip.Node.Workloads;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Cli.Tests.Services;

/// <summary>A host app's container with an idle timeout, on a real node.</summary>
public sealed class SleepingContainerTests : IDisposable
{
    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    readonly ScriptedContainers containers = new();
    readonly ScriptedServer server = new();

    public void Dispose() => server.Dispose();

    [Fact]
    public async Task Each_kind_of_client_wakes_it_without_a_network_and_lets_it_sleep_again()
    {
        await using var node = await ServedNode.StartAsync(configure: options => Declare(options, hostPort: null));
        var services = new ServiceCollection().AddSingleton(node.Node).AddGossipServiceEndpointProvider();
        services.AddHttpClient("discovery").AddGossipDiscovery();
        services.AddHttpClient("handler").ConfigurePrimaryHttpMessageHandler(GossipHttp.CreateHandler);
        services.AddHttpClient("adapter").ConfigurePrimaryHttpMessageHandler(Direct).AddServiceDiscovery();
        await using var provider = services.BuildServiceProvider();

        // The first call comes before the declaration.
        foreach (var (before, name) in ((string[])["discovery", "handler", "adapter", "discovery"]).Index())
        {
            if (before > 0) await UntilAsleepAsync(node);
            using var client = provider.GetRequiredService<IHttpClientFactory>().CreateClient(name);
            Assert.Equal("hi", await client.GetStringAsync($"http://web:{server.Port}/"));
            Assert.True(containers.Starts["web"] > before, name);
        }
    }

    [Fact]
    public async Task Its_host_port_wakes_it_and_a_declaration_without_the_option_removes_the_services()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the loopback network needs Linux");
        var hostPort = FreePorts.Take();
        while (hostPort >= 30_000) hostPort = FreePorts.Take();
        await using var node = await ServedNode.StartAsync(
            configure: options => Declare(options, hostPort).Network = LoopbackNetwork.OnThisMachine());
        await UntilAsleepAsync(node);

        using var client = new HttpClient(Direct());
        Assert.Equal("hi", await client.GetStringAsync($"http://127.0.0.1:{hostPort}/"));
        Assert.Equal(2, containers.Starts["web"]);

        var view = await node.Node.LookAsync();
        var deployment = view.ObjectIndex.Find(Declaration.NameOf("web"))!;
        var workload = node.Node.Options.Workloads["web"];
        Assert.Empty(DeclaredServices.Changes(workload, deployment, view));
        workload = workload with { Options = new ContainerOptions().WithPort(server.Port) };
        Assert.Equal(2, DeclaredServices.Changes(workload, deployment, view).OfType<DeleteObject>().Count());
        Assert.All(new Declaration(workload).ToFields(default, deployment), field => Assert.Equal(-1, field.Json.Span.IndexOf("idle"u8)));
    }

    [Theory]
    [InlineData(0, 80, null, "from 1 second")]
    [InlineData(1, null, null, "WithPort")]
    [InlineData(1, 80, 8000, "host port")]
    [InlineData(1, 80, 30080, "nodes need port 30080")]
    [InlineData(1, 80, 80, "cannot both listen")]
    public void What_could_not_work_is_a_start_error(int seconds, int? port, int? hostPort, string error)
    {
        var options = new GossipOptions { Keyring = Keyring.Generate() }.AddProcess("web", ["web"], configure: process =>
        {
            process.IdleTimeout = seconds * Second;
            if (port is { } number) process.WithPort(number, hostPort);
        });
        Assert.Contains(error, new GossipOptionsCheck().Validate(null, options).FailureMessage);
    }

    static SocketsHttpHandler Direct() => new() { UseProxy = false };

    static Task UntilAsleepAsync(ServedNode node) =>
        ServedNode.UntilAsync(async () => (await new NodeGossip(node.Node).LookAsync()).Workloads is [{ IsAsleep: true, Running: [] }]);

    GossipOptions Declare(GossipOptions options, int? hostPort) => options.AddOnRuntime(
        "web", 1, "web", new ContainerOptions().WithPort(server.Port, hostPort).WithIdleTimeout(Second), RuntimeNames.Containers,
        _ => containers);
}
