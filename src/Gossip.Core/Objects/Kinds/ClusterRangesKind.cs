namespace Gossip.Core.Kinds;

/// <summary>One node's record of the cluster's pod and Service ranges. It never changes. Of several, one wins everywhere.</summary>
sealed class ClusterRangesKind : ObjectKind
{
    public const string Kind = "ClusterRanges";

    /// <summary>A JSON object with the members <c>pods</c>, <c>services</c>, <c>origin</c> and <c>explicit</c>.</summary>
    public const string SpecField = "spec.ranges";

    public override KindRole Role => KindRole.ClusterRanges;
}
