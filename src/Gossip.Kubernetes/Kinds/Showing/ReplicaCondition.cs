using System.Text.Json.Nodes;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A claim's condition <c>Replicated</c>: whether its volume would survive the loss of a node.</summary>
static class ReplicaCondition
{
    /// <summary>Null for a claim that neither has nor asks for a replicated volume.</summary>
    public static JsonObject? Of(ObjectView claim, ClaimStorage storage, ClusterView view)
    {
        if (claim.LocalVolume is not { } volume || !volume.IsReplicated && !storage.AsksForReplication) return null;
        var (reason, message) = volume switch
        {
            { IsReplicated: false } => ("LocalVolume", volume.Replica?.Problem
                ?? "the claim was bound to a local volume. To replicate it, change its class to local and back"),
            { Replica: { IsInSync: true } replica } => IsLive(volume.Node, view) && IsLive(replica.Node, view)
                ? ("InSync", $"nodes {volume.Node} and {replica.Node} have every synced write")
                : ("Degraded", $"of its nodes {volume.Node} and {replica.Node}, not both are running"),
            _ => ("Degraded", $"only node {volume.Node} has a current copy: {volume.Replica?.Problem ?? "it is being mounted"}"),
        };
        return new JsonObject
        {
            ["type"] = "Replicated",
            ["status"] = reason == "InSync" ? "True" : "False",
            ["reason"] = reason,
            ["message"] = message,
        };
    }

    /// <summary>What happens now that the owner of a replicated volume is gone.</summary>
    public static string WithoutOwner(LocalVolume volume) => volume.Replica is { IsInSync: true } replica
        ? $"node {volume.Node} is gone. Node {replica.Node} takes over if it runs and reaches a majority of the voters"
        : $"its only current copy is on node {volume.Node}, which is gone: its pods wait for that node. To go on from an older copy and "
            + "lose the writes since, run 'gossip volume promote CLAIM NODE --accept-loss'";

    static bool IsLive(string node, ClusterView view) => view.Nodes.Any(one => one.Member.Name == node && one.Member.HasPods);
}
