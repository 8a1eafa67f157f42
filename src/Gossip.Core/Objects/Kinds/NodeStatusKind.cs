namespace Gossip.Core.Kinds;

/// <summary>What clients wrote to the status of the node of the same name.</summary>
sealed class NodeStatusKind : ObjectKind
{
    /// <summary>It has a group, like a custom kind, so older releases store it without reporting newer data.</summary>
    public const string Kind = "NodeStatus.gossip.dev";

    public override KindRole Role => KindRole.NodeSettings;
}
