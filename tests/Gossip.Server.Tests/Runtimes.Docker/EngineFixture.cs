using Gossip.Tests.Engines;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>One engine for all tests of a class, on a machine of its own that is linked to a second machine.</summary>
/// <param name="obstacle">Why the engine cannot run here; null if it can.</param>
public abstract class EngineFixture(string? obstacle, Func<string[], TestEngine> create) : IAsyncLifetime
{
    public const string Address = "192.0.2.1", PeerAddress = "192.0.2.2";

    /// <summary>The pod range of the engine's machine, and an address that stands for a pod on the second one.</summary>
    public const string Range = "100.64.1.0/24", PeerPod = "100.64.2.1";

    public string? Obstacle => obstacle;
    public TestMachine Machine { get; private set; } = null!;
    public TestMachine Peer { get; private set; } = null!;
    public TestEngine Engine { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (obstacle is not null) return;
        (Machine, Peer) = (new TestMachine(), new TestMachine());
        await Machine.RunAsync($"""
            ip link add eth0 type veth peer name eth0 netns {Peer.Id}
            ip address add {Address}/24 dev eth0
            ip link set eth0 up
            ip route add default via {PeerAddress}
            echo 1 > /proc/sys/net/ipv4/ip_forward
            """);
        await Peer.RunAsync($"""
            ip address add {PeerAddress}/24 dev eth0
            ip address add {PeerPod}/32 dev lo
            ip link set eth0 up
            ip route add {Range} via {Address}
            """);
        Engine = create(Machine.Enter);
        // The engines sync their databases many times for each container, which costs nothing in memory.
        await Machine.RunAsync($"cd {Engine.Folder}; for d in graph run data containerd; do mkdir $d; mount -t tmpfs none $d; done");
        await Engine.StartAsync();
        await Engine.Client.ImportToolsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (Engine is not null) await Engine.DisposeAsync();
        Peer?.Dispose();
        Machine?.Dispose();
        GC.SuppressFinalize(this);
    }
}

public sealed class DockerFixture() : EngineFixture(DockerEngine.Obstacle, machine => new DockerEngine(machine));

public sealed class ContainerdStoreFixture() : EngineFixture(
    FullRun.Obstacle(FullRun.SecondVersion) ?? DockerEngine.CurrentObstacle, machine => new DockerEngine(machine) { IsCurrent = true });

public sealed class PodmanFixture()
    : EngineFixture(FullRun.Obstacle(FullRun.SecondVersion) ?? PodmanEngine.Obstacle, machine => new PodmanEngine(machine));

public sealed class CurrentPodmanFixture() : EngineFixture(
    FullRun.Obstacle(FullRun.SecondVersion) ?? PodmanEngine.CurrentObstacle, machine => new PodmanEngine(machine) { IsCurrent = true });
