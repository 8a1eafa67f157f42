using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// An address behind a Service, with the conditions of an EndpointSlice. The proxies, DNS, the Ingress and the API all read these.
/// </summary>
/// <param name="Hostname">Its own name below the Service's; empty for none.</param>
/// <param name="IsReady">Always true if the Service has <c>publishNotReadyAddresses</c>.</param>
sealed record ServiceEndpoint(string Ip, string Hostname, string NodeName, bool IsReady, bool IsServing, bool IsTerminating)
{
    /// <summary>Null for an address that a user wrote.</summary>
    public PodView? Pod { get; private init; }

    public string PodUid => Pod?.Uid ?? "";

    /// <summary>In a StatefulSet, a terminating run keeps the pod's name.</summary>
    public string PodName => Pod is null ? ""
        : Pod.Owner.Kind == StatefulSetKind.Kind ? Tables.PodName.Of(Pod.Owner, Pod.Id).ToString()
        : Pod.Name;

    GivenEndpoint? Given { get; init; }

    /// <summary>The endpoints of a Service: the pods that it selects, then the addresses that users wrote for it.</summary>
    /// <param name="given">From <see cref="GivenEndpoints.Of"/>.</param>
    public static ServiceEndpoint[] Of(ObjectName service, ServiceSpec spec, ClusterView view, ImmutableArray<GivenEndpoint> given)
    {
        var selected = view.EndpointIndex.Find(service);
        var written = given.Where(one => selected is null || !one.IsMirrored).Select(one => new ServiceEndpoint(
            one.Address.ToString(), one.Host, one.NodeName, one.IsReady || spec.ShowsUnready, one.IsServing, one.IsTerminating)
        {
            Given = one,
        });
        if (selected is null) return [.. written];
        return
        [
            .. OfPods(selected.Ready, isServing: true, isTerminating: false),
            .. OfPods(selected.NotReady, isServing: false, isTerminating: false),
            .. OfPods(selected.Terminating.Where(one => one.IsServing), isServing: true, isTerminating: true),
            .. OfPods(selected.Terminating.Where(one => !one.IsServing), isServing: false, isTerminating: true),
            .. written,
        ];

        IEnumerable<ServiceEndpoint> OfPods(IEnumerable<EndpointView> runs, bool isServing, bool isTerminating) =>
            from run in runs
            let pod = view.PodIndex.RunsNamed(service.Namespace, run.PodName).FirstOrDefault(pod => pod.Uid == run.PodUid)
            where pod is not null
            let isReady = spec.ShowsUnready || isServing && !isTerminating
            select new ServiceEndpoint(run.Ip, run.Hostname, run.NodeName, isReady, isServing, isTerminating) { Pod = pod };
    }

    /// <summary>
    /// Leaves out what a Service that may sleep must not use. Its connections can wait, so none goes to a pod that is starting or ending.
    /// </summary>
    public static ServiceEndpoint[] Awake(ObjectName service, ClusterView view, ServiceEndpoint[] endpoints)
    {
        if (view.Sleepers.Behind(service) is not [_, ..] sleepers) return endpoints;
        if (sleepers.Any(sleeper => sleeper.State.Phase != Tables.SleepPhase.Awake)) return [];

        // Replicas may need such a Service to find each other before they are ready.
        var wantsUnready = view.ObjectIndex.Find(service) is { } stored
            && ServiceSpec.Of(stored) is { ShowsUnready: true, HasAddress: true };
        return Array.FindAll(endpoints, one => !one.IsTerminating && (one.IsServing || wantsUnready));
    }

    /// <summary>Where new connections go: to the ready endpoints, or if there is none, to the terminating ones that still serve.</summary>
    public static ServiceEndpoint[] Usable(IEnumerable<ServiceEndpoint> endpoints)
    {
        var all = endpoints.ToArray();
        return Array.FindAll(all, one => one.IsReady) is [_, ..] ready
            ? ready
            : Array.FindAll(all, one => one is { IsServing: true, IsTerminating: true });
    }

    /// <summary>For a Service with a stable address: the healthy endpoints, or any while none is healthy.</summary>
    public static ServiceEndpoint[] Healthiest(ServiceEndpoint[] endpoints)
    {
        var serving = Array.FindAll(endpoints, one => one.IsServing) is [_, ..] healthy ? healthy : endpoints;
        return Array.FindAll(serving, one => !one.IsTerminating) is [_, ..] staying ? staying : serving;
    }

    /// <summary>Its port for one of the Service's; 0 for none.</summary>
    public ushort On(in ServicePort port) => Pod is null ? Given!.On(port) : port.On(Pod.Template);
}
