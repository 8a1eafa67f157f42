using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>So many alike pods.</summary>
sealed class DeploymentKind : ReplicatedKind
{
    public const string Kind = "Deployment", HashLabel = "pod-template-hash";

    public override bool IsRolledOut => true;

    public override Labels SharedLabelsOf(ObjectName workload, string uid, PodId pod) =>
        Labels.Of((HashLabel, RevisionOf(pod.Template)));
}
