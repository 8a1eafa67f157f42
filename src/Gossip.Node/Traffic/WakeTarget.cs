using System.Collections.Immutable;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Calls;

namespace Gossip.Node.Traffic;

/// <summary>A port of a Service that may sleep, for callers that connect to its pods themselves.</summary>
sealed record WakeTarget(ObjectName Service, ServicePort Port)
{
    /// <summary>Null for the pods of any workload.</summary>
    public ObjectName? Workload { get; init; }

    /// <summary>Null if the Service does not have the port. A headless one has all, and keeps their numbers.</summary>
    public static WakeTarget? Of(ObjectName service, int port, ClusterView view)
    {
        if (port == 0 || view.ObjectIndex.Find(service) is not { } stored) return null;
        var spec = ServiceSpec.Of(stored);
        if (spec.IsHeadless) return new(service, Unchanged(port));
        var listed = spec.Ports.FirstOrDefault(one => one.Protocol == PortProtocol.Tcp && one.Number == port);
        return listed.Number == 0 ? null : new(service, listed);
    }

    /// <summary>A port of a workload's own pods. Null if it never sleeps.</summary>
    public static WakeTarget? OfWorkload(ObjectName workload, int port, ClusterView view) =>
        ServiceOf(workload, view) is { } service ? new(service, Unchanged(port)) { Workload = workload } : null;

    /// <summary>Use is counted by Service. This one keeps the fewest other workloads awake.</summary>
    public static ObjectName? ServiceOf(ObjectName workload, ClusterView view) =>
        view.Sleepers.Find(workload) is { Services.IsEmpty: false } sleeper
            ? sleeper.Services.MinBy(service => view.Sleepers.Behind(service).Length)
            : null;

    /// <summary>Counts a call until the result is disposed.</summary>
    public ServiceTarget Begin(ServiceTraffic traffic, ServiceLoad load, Socket? caller = null) =>
        new(traffic, Service, load, routes => PodsIn(routes.View))
        {
            Caller = caller,
            Port = Workload is null ? Port.Number : default,
        };

    static ServicePort Unchanged(int port) => new("", PortProtocol.Tcp, (ushort)port, Target: "", NodePort: 0);

    ImmutableArray<Destination> PodsIn(ClusterView view)
    {
        if (view.ObjectIndex.Find(Service) is not { } stored) return [];
        var spec = ServiceSpec.Of(stored);
        var awake = ServiceEndpoint.Awake(Service, view, ServiceEndpoint.Of(Service, spec, view, given: []));
        var pods = Array.FindAll(awake, one => one.IsServing && one.On(Port) != 0 && (Workload is null || one.Pod!.Owner == Workload));
        return Destination.Of(pods, spec, Port, view);
    }
}
