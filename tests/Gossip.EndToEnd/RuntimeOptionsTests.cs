using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Options;

namespace Gossip.EndToEnd;

/// <summary>The runtime options of <see cref="GossipOptions"/>, in an app that references the runtime packages.</summary>
public sealed class RuntimeOptionsTests
{
    [Fact]
    public async Task Each_option_adds_its_runtime()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        var engine = new Uri($"unix://{Path.GetTempPath()}{Guid.NewGuid():N}.sock"); // A node also starts while its engine is down.
        var options = new GossipOptions { Keyring = Keyring.Generate(), Port = 0, RunProcesses = true, Docker = engine, Podman = engine };
        await using var node = new GossipNode(Options.Create(options));
        await node.StartAsync(CancellationToken.None);

        var runtimes = Assert.Single((await node.LookAsync()).Nodes).Member.Card.Runtimes;

        Assert.Superset(new HashSet<string> { "process", "docker", "podman" }, runtimes.ToHashSet());
    }
}
