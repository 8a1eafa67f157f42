namespace Gossip.Core.Kinds;

/// <summary>The operator's side of a node: labels, taints, whether it takes pods.</summary>
sealed class NodeKind : ObjectKind
{
    public const string Kind = "Node";

    /// <summary>Holds a node's conditions.</summary>
    public const string ConditionsKind = "NodeConditions.gossip.dev";

    public override KindRole Role => KindRole.NodeSettings;
}
