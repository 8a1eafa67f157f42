using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.View;

/// <summary>Whether a workload with an idle timeout sleeps, or why it does not. Every status shows this.</summary>
/// <param name="Reason">One word, as in a condition.</param>
sealed record SleepStatus(string Reason, string Message)
{
    /// <summary>The type of the workload's condition.</summary>
    public const string Condition = "Asleep";

    /// <summary>The reason of one that needs the user's help to fall asleep.</summary>
    public const string CannotSleep = "CannotSleep";

    public const string AsleepMessage = "asleep until the next connection";

    /// <summary>Null if it has no idle timeout.</summary>
    public static SleepStatus? Of(ObjectView workload, ClusterView view)
    {
        if (workload.IdleTimeout is not { } timeout) return null;
        if (workload.IsAsleep) return new("Idle", AsleepMessage);
        if (WorkloadSpec.ReadReplicas(workload[Fields.Replicas] ?? default) == 0)
            return new("ScaledToZero", "scaled to 0, so connections do not wake it");
        if (workload.StaysAwakeBecause.Length > 0) return new(CannotSleep, $"stays awake: {workload.StaysAwakeBecause}");
        if (workload.Rollout is not { IsWhole: true } rollout || rollout.Target != workload.TemplateHash)
            return new("RollingOut", "stays awake until its rollout is complete");
        if (!view.PodsOf(workload.Uid).Any(pod => pod is { Ready: true, Deleting: false }))
            return new("NotReady", "stays awake until a pod is ready");
        if (view.Nodes.FirstOrDefault(node => node.Member is { HasPods: true, State: not MemberState.Alive }) is { } silent)
            return new("NodeAway", $"stays awake while node {silent.Member.Name} cannot report its connections");
        return new("InUse", $"in use; sleeps after {IdleTimeout.Format(timeout)} without a connection");
    }

    /// <summary>Whether all the workloads behind a Service that may sleep do so.</summary>
    public static bool IsServiceAsleep(ObjectName service, ClusterView view) =>
        view.Sleepers.Behind(service) is [_, ..] sleepers && sleepers.All(one => one.State.Phase == Tables.SleepPhase.Asleep);
}
