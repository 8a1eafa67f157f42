namespace Gossip.Core.View;

/// <summary>
/// How much a <see cref="ClusterView"/> shows. A loop that runs on every node follows the least that it needs. A partial view has no
/// events, and a change of a workload, a budget's counts or a node's free capacity or lag alone makes no new one.
/// </summary>
enum ViewScope : byte
{
    Full,

    /// <summary>
    /// Partial, with the endpoints and all pods' addresses. Of the pods that a runtime has prepared, it has this node's and those that a
    /// Service, a NetworkPolicy or a Docker network may concern. Placing a pod does not change it.
    /// </summary>
    NetworkPods,

    /// <summary>Partial, with only nodes and objects.</summary>
    NoPods,
}
