namespace Gossip.Core.Kinds;

/// <summary>What clients wrote to the status of the node of the same name.</summary>
sealed class NodeStatusKind : ObjectKind
{
    public const string Kind = "NodeStatus.gossip.dev";

    public override KindRole Role => KindRole.NodeSettings;
}
