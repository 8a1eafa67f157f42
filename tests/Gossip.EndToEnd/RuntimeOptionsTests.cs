using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EndToEnd;

/// <summary>The runtime options of <see cref="GossipOptions"/>, in an app that references the runtime packages.</summary>
public sealed class RuntimeOptionsTests
{
    [Fact]
    public async Task Each_option_in_configuration_adds_its_runtime()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        var engine = $"unix://{Path.GetTempPath()}{Guid.NewGuid():N}.sock"; // A node also starts while its engine is down.
        var configuration = new ConfigurationBuilder().AddCommandLine(
        [
            $"--Gossip:Keyring={Keyring.Generate().Reveal()}", "--Gossip:Port=0", "--Gossip:TemporaryData=true",
            "--Gossip:RunProcesses=true", $"--Gossip:Docker={engine}", $"--Gossip:Podman={engine}",
        ]).Build();
        await using var services = new ServiceCollection().AddGossip(configuration.GetSection("Gossip")).BuildServiceProvider();
        var node = services.GetRequiredService<GossipNode>();
        await node.StartAsync(CancellationToken.None);

        var runtimes = Assert.Single((await node.LookAsync()).Nodes).Member.Card.Runtimes;

        Assert.Superset(new HashSet<string> { "process", "docker", "podman" }, runtimes.ToHashSet());
    }
}
