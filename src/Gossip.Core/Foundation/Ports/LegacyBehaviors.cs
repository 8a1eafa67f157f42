namespace Gossip.Core.Ports;

/// <summary>Behaviours of earlier releases that a node can keep while its apps are adjusted. Most of them weaken security.</summary>
[Flags]
public enum LegacyBehaviors
{
    /// <summary>The current behaviour.</summary>
    None = 0,

    /// <summary>A host app's dashboard without a policy asks for no login if a request seems to be local.</summary>
    DashboardWithoutLogin = 1 << 0,

    /// <summary>The Pod Security levels baseline and restricted admit process pods, which can read the machine's files.</summary>
    BaselineProcessPods = 1 << 1,

    /// <summary>Units and hostPath volumes of unprivileged pods can show the node's keys, tokens and data.</summary>
    VisibleNodeFiles = 1 << 2,

    /// <summary>A component creates its objects with the rights of whoever applies it, not those of its publisher.</summary>
    UncheckedComponents = 1 << 3,

    /// <summary>NetworkPolicies do not apply to host ports or to the Ingress.</summary>
    UnfilteredNodeTraffic = 1 << 4,

    /// <summary>Any pod can run an image that its node's engine has, or that was pushed to a namespace that has been deleted.</summary>
    SharedImages = 1 << 5,

    /// <summary>Probes, hooks and proxies connect to any address that a namespace's objects name.</summary>
    UncheckedTargets = 1 << 6,

    /// <summary>Volumes do not get the kubelet's owners and modes, and a missing hostPath is not created.</summary>
    VolumeOwners = 1 << 7,

    /// <summary>The kernel chooses what to kill without regard to QoS classes.</summary>
    NoOomScores = 1 << 8,

    /// <summary>The variable HOSTNAME has the pod's name, even if the image sets it.</summary>
    PodHostname = 1 << 9,

    /// <summary>The default system call filter also allows what containerd's denies, such as AF_ALG sockets.</summary>
    WideSystemCalls = 1 << 10,

    /// <summary>Containers on runc get no AppArmor profile.</summary>
    NoAppArmor = 1 << 11,

    /// <summary>Queue items, results and state silently lose the members that System.Text.Json does not restore.</summary>
    UncheckedPayloads = 1 << 12,

    /// <summary>A pod that names no service account gets no token.</summary>
    NoDefaultToken = 1 << 13,

    /// <summary>A pod is ready without regard to its readiness gates.</summary>
    NoReadinessGates = 1 << 14,

    /// <summary>A bare Pod that is preempted is not deleted, and waits for another node.</summary>
    PreemptedPodsWait = 1 << 15,

    /// <summary><c>IGossipManifests</c> merges like a forced server-side apply, which keeps the fields that others set.</summary>
    ServerSideManifests = 1 << 16,

    /// <summary>Queue spans are exported as <c>gossip.queue.enqueue</c> and <c>gossip.queue.run</c>, as in release 0.3.0.</summary>
    QueueSpanNames = 1 << 17,

    /// <summary>A host that stops with the only copy of jobs, instances or state logs that, but still exits with code 0.</summary>
    ExitZeroAfterLoss = 1 << 18,

    /// <summary>A workload's replacement pod has the name of the pod that it replaces, even while both run.</summary>
    ReusedPodNames = 1 << 19,
}
