using Gossip.Core.Kinds;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Moves;

/// <summary>Whether and how a pod can move, by its manifest.</summary>
readonly struct Mobility(Slot slot)
{
    PodTemplate Pod => slot.Template;

    WorkloadKind? Kind => ObjectKinds.WorkloadOf(slot.Workload);

    /// <summary>It belongs to its node or its gang, or to an operator that writes to this very run.</summary>
    public bool IsFixed => !slot.IsDesired || slot.Home is not null || slot.Gang is not null || Pod.NamesNode
        || slot.Ownership is { IsReleased: true } || slot.Edits is not null && !Pod.MayMove && !Pod.SpreadsFirst;

    bool OptsOut => Pod.Annotations[AnnotationReader.Rebalance] == "false";

    bool HasFilesOnNode => slot.Claims is not null || Pod.Volumes.Any(volume => volume is HostPathVolume);

    /// <summary>Clients may know it by its node's address, or other pods were placed beside it.</summary>
    bool IsExpectedHere =>
        Pod.HostNetwork || !Pod.HostPorts.IsDefaultOrEmpty || slot.Rules?.DrawnBy.Exists(tally => tally.Weight > 0) == true;

    /// <summary>It must never run twice, or a second copy could not get ready.</summary>
    public bool StopsFirst(Replicas replicas) =>
        Pod.StopsFirst || Pod.IsSingleton || Pod.KeepsNewest || Pod.RuntimeClass == RuntimeNames.InProcess || slot.Claims is not null
        || !Pod.ReadinessGates.IsDefaultOrEmpty || replicas.ForbidsSurge
        || Kind is not (DeploymentKind or ReplicaSetKind or ReplicationControllerKind);

    /// <summary>Whether it may move while it runs well.</summary>
    public bool IsMovable(MovePolicy policy, Replicas replicas, int readySiblings)
    {
        if (Pod.MayMove) return true;
        if (policy == MovePolicy.None || policy == MovePolicy.Replicas && readySiblings < 1) return false;
        return !OptsOut && !StopsFirst(replicas) && !HasFilesOnNode && !IsExpectedHere && Pod.Device is null;
    }

    /// <summary>Whether it may move to repair a hard spread constraint that concurrent decisions broke.</summary>
    public bool MayRepairSkew => !OptsOut && Kind is not { RunsToEnd: true };

    /// <summary>Whether it may be tried elsewhere when it does not start. A limit on its restarts must keep counting.</summary>
    public bool MayRetry(Admission placement) => Pod.MayMove
        || !OptsOut && !HasFilesOnNode && Kind is not PodKind && RestartAnnotations.Limit(Pod.Annotations) is null
        && (Kind is not { RunsToEnd: true } || placement.Status.Containers.All(one => one is { Last: null, Started: false }));
}
