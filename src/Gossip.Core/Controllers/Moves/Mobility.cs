using Gossip.Core.Kinds;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Moves;

/// <summary>What ties a pod to its node, by its manifest. Each reason is for people, and null if there is none.</summary>
readonly struct Mobility(Slot slot, CatalogObject? workload)
{
    /// <inheritdoc cref="RebalanceChoice.Of"/>
    public bool? Choice => RebalanceChoice.Of(slot, workload);

    public string? WhyOptedOut =>
        Choice == false ? $"{AnnotationReader.Rebalance} is {RebalanceChoice.WhereRefused(slot, workload)}" : null;

    PodTemplate Pod => slot.Template;

    WorkloadKind? Kind => ObjectKinds.WorkloadOf(slot.Workload);

    public bool RunsToEnd => Kind is { RunsToEnd: true };

    /// <summary>Why nothing moves it.</summary>
    public string? WhyFixed =>
        !slot.IsDesired ? "it is terminating"
        : slot.IsPinned ? "its volumes are on its node"
        : slot.Home is not null ? "it is its node's own pod of a DaemonSet"
        : slot.Gang is not null ? "it is part of a gang"
        : Pod.NamesNode ? "it names its node"
        : slot.Ownership is { IsReleased: true } ? "its workload has released it"
        : null;

    /// <summary>An operator has written to this very run, and the next one would lack that.</summary>
    public bool IsEdited => slot.Edits is not null && Choice != true && !Pod.SpreadsFirst;

    public bool IsFixed => WhyFixed is not null || IsEdited;

    /// <summary>Which files a move would lose. An emptyDir counts even while it is empty, since that can change during the move.</summary>
    public string? WhyFilesStay =>
        Pod.Volumes.Any(volume => volume is EmptyDirVolume) ? "it would lose the files of its emptyDir"
        : Pod.Volumes.Any(volume => volume is HostPathVolume) ? "it has a hostPath"
        : null;

    public bool MountsNodeFiles => slot.Claims is not null || Pod.Volumes.Any(volume => volume is HostPathVolume);

    /// <summary>Why clients or other pods may expect it on this node.</summary>
    public string? WhyExpectedHere =>
        Pod.HostNetwork || !Pod.HostPorts.IsDefaultOrEmpty || FreePortAnnotation.IsOn(Pod) ? "it uses its node's ports"
        : Pod.Device is not null ? "it has a device"
        : slot.Rules?.DrawnBy.Exists(tally => tally.Weight > 0) == true ? "other pods were placed beside it"
        : null;

    /// <summary>Why it must never run twice, or a second run could not get ready.</summary>
    public string? WhyStopsFirst(Replicas replicas) =>
        Kind is not (DeploymentKind or ReplicaSetKind or ReplicationControllerKind)
            ? (Kind is PodKind ? "it is a bare Pod" : $"it belongs to a {slot.Workload.Kind}")
        : Pod.IsSingleton ? "it is a singleton"
        : Pod.RuntimeClass == RuntimeNames.InProcess ? "it runs in a host app"
        : Pod.StopsFirst ? "its handover is stop-first"
        : Pod.KeepsNewest ? $"its {AnnotationReader.OnHeal} is newest"
        : slot.Claims is not null ? "it has a claim"
        : !Pod.ReadinessGates.IsDefaultOrEmpty ? "it has readiness gates"
        : replicas.WhyNoSurge;

    public bool StopsFirst(Replicas replicas) => WhyStopsFirst(replicas) is not null;
}
