using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Sleep;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Sleep;

/// <summary>A connection to a Service through one node. It ends with that node's process.</summary>
internal sealed class SimConnection(SimNode node, ObjectName service, TimeSpan length)
{
    readonly int life = node.Life;

    public SimNode Node => node;
    public ObjectName Service => service;
    public TimeSpan ArrivedAt { get; } = node.World.Elapsed;
    public TimeSpan? ServedAt { get; private set; }

    /// <summary>Null while it is held.</summary>
    public PodRun? Pod { get; private set; }

    /// <summary>The generation of the state by which its node chose the pod.</summary>
    public uint Generation { get; private set; }

    /// <summary>The last one that its node reported. The caller keeps waiting, as one that tries again would.</summary>
    public WakeFailure? Failure { get; set; }

    public bool HasEnded => !node.IsUp || node.Life != life || node.World.Elapsed >= ServedAt + length;

    public void Serve(PodRun pod, uint generation)
    {
        Pod = pod;
        Generation = generation;
        ServedAt = node.World.Elapsed;
    }
}

/// <summary>What the nodes' proxies and kernels do for sleeping Services. Each follows its node's view with a random delay.</summary>
internal sealed class SimTraffic
{
    static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(150);

    readonly World world;
    readonly RandomStream random;
    readonly Proxy?[] proxies;
    readonly List<SimConnection> connections = [];

    sealed record Proxy(int Life, ClusterView View, SortedSet<ObjectName> Used, TimeSpan SampledAt);

    public SimTraffic(World world)
    {
        this.world = world;
        random = world.RandomStream.For("traffic");
        proxies = new Proxy?[world.Nodes.Length];
        foreach (var node in world.Nodes) Follow(node);
    }

    /// <summary>Those that are open or held.</summary>
    public IEnumerable<SimConnection> Connections => connections.Where(connection => !connection.HasEnded);

    /// <param name="length">How long it stays open once a pod has it.</param>
    public SimConnection Connect(SimNode node, ObjectName service, TimeSpan length)
    {
        var connection = new SimConnection(node, service, length);
        connections.RemoveAll(old => old.HasEnded);
        connections.Add(connection);
        if (proxies[node.Index] is { } proxy && proxy.Life == node.Life && node.IsUp) Route(connection, proxy);
        return connection;
    }

    void Follow(SimNode node)
    {
        world.After(random.Between(TimeSpan.FromMilliseconds(1), MaxDelay), () => Follow(node));
        if (node is not { IsPaused: false, Machine: { HasSynced: true } machine }) return;
        var view = machine.View(node.Now, ViewScope.NetworkPods);
        var proxy = proxies[node.Index] is { } known && known.Life == node.Life
            ? known with { View = view }
            : new Proxy(node.Life, view, [], world.Elapsed);
        foreach (var connection in Connections.Where(one => one.Node == node)) Route(connection, proxy);

        var isDraining = view.Sleepers.All.Any(sleeper => sleeper.State.Phase == SleepPhase.Draining);
        if (isDraining || world.Elapsed >= proxy.SampledAt + TrafficSampled.IntervalFor(view.Sleepers))
        {
            node.Report(new TrafficSampled(view.Sleepers, [.. proxy.Used]));
            proxy = proxy with { Used = [], SampledAt = world.Elapsed };
        }
        proxies[node.Index] = proxy;
    }

    void Route(SimConnection connection, Proxy proxy)
    {
        var service = connection.Service;
        proxy.Used.Add(service);
        if (connection.Pod is not null || proxy.View.ObjectIndex.Find(service) is not { } stored) return;
        var endpoints = ServiceEndpoint.Of(service, ServiceSpec.Of(stored), proxy.View, []);
        if (ServiceEndpoint.Usable(ServiceEndpoint.Awake(service, proxy.View, endpoints)) is [_, ..] usable)
        {
            var generation = proxy.View.Sleepers.Behind(service).FirstOrDefault()?.State.Generation ?? 0;
            connection.Serve(usable[random.Below(usable.Length)].Pod!.Run, generation);
            return;
        }
        foreach (var sleeper in proxy.View.Sleepers.Behind(service)) world.Sometimes.Count($"a connection is held: {sleeper.State.Phase}");
        if (!connection.Node.IsPaused)
            connection.Node.Ask(new WakeService(service), reply => connection.Failure = (reply as WakeStatus)?.Failure);
    }
}
