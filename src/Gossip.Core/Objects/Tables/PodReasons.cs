namespace Gossip.Core.Tables;

/// <summary>Reasons in the status of a pod or of a container. Where Kubernetes has a reason for the same, it is that one.</summary>
static class PodReasons
{
    // Why a pod leaves its node
    public const string Evicted = "EvictionByEvictionAPI", TaintedOut = "TaintManagerEviction", Preempted = "Preempted",
        Rebalanced = "Rebalanced", TopologyConflict = "TopologyConflict", LeaseLost = "LeaseLost", Alone = "Alone",
        GangIncomplete = "GangIncomplete", OutgrewNode = "Evicted", MoveFailed = "MoveFailed";

    /// <summary>Somebody or something else wanted it gone: Kubernetes' condition DisruptionTarget.</summary>
    public static bool IsDisruption(string reason) => reason is Evicted or TaintedOut or Preempted or OutgrewNode;

    // What a pod waits for before it starts
    public const string WaitingForHandover = "WaitingForHandover", BackOff = "BackOff";
    public const string WaitingForGang = "WaitingForGang", WaitingForLease = "WaitingForLease", WaitingForRoom = "WaitingForRoom",
        WaitingForDependencies = "WaitingForDependencies", FailedMount = "FailedMount", NoFreePort = "NoFreePort";

    // What happened to it, or to a container of it
    public const string WaitingForMajority = "WaitingForMajority";
    public const string RuntimeLost = "RuntimeLost", DeadlineExceeded = "DeadlineExceeded", BackoffLimitExceeded = "BackoffLimitExceeded",
        DependencyLost = "DependencyLost",
        ContainerCreating = "ContainerCreating", PodInitializing = "PodInitializing", ContainerConfigError = "CreateContainerConfigError",
        SlowStart = "SlowStart",
        CrashLoopBackOff = "CrashLoopBackOff", ErrImagePull = "ErrImagePull", ImagePullBackOff = "ImagePullBackOff",
        Completed = "Completed", Error = "Error", StatusUnknown = "ContainerStatusUnknown";

    internal const string NodeShutdown = "NodeShutdown";

    /// <summary>Why a pod that must not repeat has failed, and what one that must not overlap waits for.</summary>
    public const string NodeLost = "NodeLost", Terminated = "Terminated", WaitingForLostNode = "WaitingForLostNode";

    /// <summary>Another node bound one of its claims first.</summary>
    internal const string VolumeConflict = "VolumeConflict", VolumeLost = "VolumeLost", VolumeHeld = "VolumeHeld";
}
