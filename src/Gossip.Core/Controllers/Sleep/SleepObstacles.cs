using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Sleep;

/// <summary>Finds out why a workload must stay awake although it is idle: it could not wake, or not for every caller.</summary>
sealed class SleepObstacles(Catalog catalog, ServiceBook services, IMemberList members, MissingConfig config)
{
    readonly SortedSet<Uid> withAffinity = [];

    /// <returns>Whether the workload's pods must run next to others.</returns>
    public bool TrackAffinity(Uid workload)
    {
        var hasAffinity = catalog.Find(workload) is { Spec.Template.PodAffinity.Required.IsEmpty: false };
        if (hasAffinity) withAffinity.Add(workload);
        else withAffinity.Remove(workload);
        return hasAffinity;
    }

    /// <summary>The cause and the remedy; empty if it may sleep.</summary>
    public string Of(Sleeper sleeper, Instant now)
    {
        if (sleeper.Template.HostNetwork || !sleeper.Template.HostPorts.IsDefaultOrEmpty || FreePortAnnotation.IsOn(sleeper.Template))
            return "a connection to a host port could not wake it; publish its ports with a Service";
        var hasAddress = false;
        foreach (var name in sleeper.Services)
        {
            if (services.All.GetValueOrDefault(name) is not { } spec) continue;
            if (spec.IsLocalInside || spec.IsLocalOutside)
                return $"it might wake on another node than the caller's; set the traffic policies of the Service {name.Name} to Cluster";
            hasAddress |= spec.HasStableAddress || spec.HasAddress && spec.Ports.Any(port => port.Protocol == PortProtocol.Tcp);
        }

        // A Service is often deleted just before its workload, which should not start for that.
        var isAbandoned = sleeper is { Services.IsEmpty: true, State.Phase: SleepPhase.Asleep };
        if (!hasAddress && !isAbandoned) return "nothing could wake it; add a Service with a cluster IP and a TCP port";
        if (!isAbandoned && catalog.Find(sleeper.Uid) is { IsRolledOut: true } workload
            && (config.ObstacleOf(sleeper, now) ?? WhyNodeCannotStart(workload)) is { } why) return why;
        return withAffinity.Select(uid => catalog.Find(uid)).FirstOrDefault(other => Needs(other, sleeper)) is { } neighbour
            ? $"the pods of {neighbour.Name.Name} must run next to it"
            : "";
    }

    string? WhyNodeCannotStart(CatalogObject workload)
    {
        foreach (var slot in workload.Slots)
        {
            if (PodJudge.First(slot, members) is not { } run || members.Find(run.Node) is not { Capacity: var capacity } node) continue;
            var isUnready = capacity is { Unready.Length: > 0, Pressures: Pressures.None, HasStarted: true, IsStopping: false };
            if (isUnready || capacity.LostRuntimes is { Length: > 0 } lost && Capacity.IsAmong(lost, slot.Template.RuntimeClass))
                return $"node {node.Name} could not start it again; see kubectl describe node";
        }
        return null;
    }

    /// <summary>Pods that match their own term can start without another.</summary>
    static bool Needs(CatalogObject? other, Sleeper sleeper) =>
        other is { IsAsleep: false, End: null, DesiredPods: > 0, Spec.Template: { } template }
        && template.PodAffinity.Required.Any(term =>
            term.Pods.Selector is { } selector && selector.Matches(sleeper.Template.Labels) && !selector.Matches(template.Labels)
            && (term.Pods.NamespaceSelector is not null
                || term.Pods.IsIn(sleeper.Name.Namespace, other.Name.Namespace, _ => Labels.Empty)));
}
