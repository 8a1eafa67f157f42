namespace Gossip.Core.Kinds;

/// <summary>The operator's side of a node: labels, taints, whether it takes pods.</summary>
sealed class NodeKind : ObjectKind
{
    public const string Kind = "Node";

    /// <summary>Holds a node's conditions. It has a group, like a custom kind, so 0.1.0 stores it without reporting newer data.</summary>
    public const string ConditionsKind = "NodeConditions.gossip.dev";

    public override KindRole Role => KindRole.NodeSettings;
}
