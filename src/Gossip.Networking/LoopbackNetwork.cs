using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Names;
using Gossip.Networking.Proxies;
using Gossip.Node;
using Gossip.Node.Traffic;

namespace Gossip.Networking;

/// <summary>
/// The network of a node that is not root. Linux lets anybody listen on any address of 127.0.0.0/8, so a service with the address 10.96.7.1
/// is found at 127.96.7.1 on this machine: the node listens there and passes on what comes. It is told to pods by their variables. Pods
/// of other machines are reached through their nodes. Names are answered at 127.96.0.10:1053, since port 53 is root's.
/// </summary>
/// <remarks>Several nodes of one machine listen at the same places, and the kernel shares the callers out among them.</remarks>
public sealed class LoopbackNetwork : IPodNetwork, IProxyingNetwork
{
    const int NamesPort = 1053;

    static readonly Ipv4Range Services = new(new Ipv4(0x7F60_0000), AddressPlan.Services.Bits); // 127.96.0.0/16

    readonly ServiceProxies proxies;
    IPAddress self;
    NameServer? names;

    LoopbackNetwork(RuntimeFacts facts)
    {
        proxies = new ServiceProxies(facts.Note);
        self = IPAddress.Parse(facts.Address.Host);
    }

    /// <summary>
    /// For <c>GossipOptions.Network</c>: services of this machine's own processes, without privileges. On Linux only; elsewhere the node
    /// has no network.
    /// </summary>
    public static Func<RuntimeFacts, IPodNetwork?> OnThisMachine() =>
        facts => OperatingSystem.IsLinux() ? new LoopbackNetwork(facts) : null;

    NetworkTerms IPodNetwork.Terms { get; } = new(Services, Resolver: null);

    void IProxyingNetwork.Attach(ServiceTraffic traffic, PodAccess pods) => proxies.Forwarder.Attach(traffic, pods);

    Task IPodNetwork.Apply(NetworkPlan plan)
    {
        lock (proxies)
        {
            if (plan.Self is { } now) self = IPAddress.Parse(now.ToString());
            // A listener has one port.
            var single = plan.Balancers.Where(balancer => !balancer.KeepsPort);
            proxies.Serve(single.SelectMany(balancer => PlacesOf(balancer, plan.Ranges), (balancer, at) => (balancer, at)));
            if (names is not null || !plan.Names.IsEmpty) ServeNames(plan);
        }
        return Task.CompletedTask;
    }

    void ServeNames(NetworkPlan plan)
    {
        var terms = ((IPodNetwork)this).Terms.In(plan.Ranges);
        try
        {
            var at = new IPEndPoint(IPAddress.Parse(terms.SeenByPods(plan.Ranges.Resolver).ToString()), NamesPort);
            names ??= new NameServer(at, Resolvers.OfThisMachine);
        }
        catch (SocketException)
        {
            return; // another node of this machine answers
        }
        var seen = plan.Names.Select(name => name with
        {
            Address = name.Address is { } address ? terms.SeenByPods(address) : null,
            StableAddress = null,
        });
        names.Use(new NameTable([.. seen], terms.Services));
    }

    IEnumerable<IPEndPoint> PlacesOf(Balancer balancer, ClusterRanges ranges)
    {
        var terms = ((IPodNetwork)this).Terms.In(ranges);
        if (balancer.IsOnLoopbackOnly) yield return new IPEndPoint(IPAddress.Loopback, balancer.ServicePort);
        foreach (var (address, port) in balancer.At)
            if (address is null)
                foreach (var own in new[] { IPAddress.Loopback, self }.Distinct()) yield return new IPEndPoint(own, port);
            else if (ranges.Services.Contains(address.Value))
                yield return new IPEndPoint(IPAddress.Parse(terms.SeenByPods(address.Value).ToString()), port);
    }

    /// <summary>The proxies count for themselves. What they cannot see is taken to be in use.</summary>
    Dictionary<ObjectName, int> IPodNetwork.CountConnections(Predicate<ObjectName> maySleep, Action<ObjectName, Ipv4>? onCaller)
    {
        lock (proxies) return proxies.Bypassed.ToDictionary(service => service, _ => 0);
    }

    /// <summary>It has no routes and no rules that could differ from the plan.</summary>
    Task<ImmutableArray<NetworkFinding>> IPodNetwork.CheckAsync(CancellationToken cancel)
    {
        lock (proxies)
            return Task.FromResult<ImmutableArray<NetworkFinding>>(
                [new NetworkFinding($"{proxies.Count} service ports, reachable from this machine only", TimeSpan.Zero, "")]);
    }

    /// <summary>Nothing of it outlives the node.</summary>
    Task IPodNetwork.RemoveAsync() => DisposeAsync().AsTask();

    /// <summary>Ends every connection that goes through this node.</summary>
    public ValueTask DisposeAsync()
    {
        lock (proxies)
        {
            proxies.Dispose();
            names?.Dispose();
            names = null;
        }
        return ValueTask.CompletedTask;
    }
}
