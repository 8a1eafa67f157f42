using System.Text.Json.Nodes;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A claim's condition <c>Replicated</c>: whether two running nodes have its volume.</summary>
static class ReplicaCondition
{
    /// <summary>Null for a claim that neither has nor asks for a replicated volume.</summary>
    public static JsonObject? Of(ObjectView claim, ClaimStorage storage, ClaimReport report)
    {
        if (claim.LocalVolume is not { } volume || !volume.IsReplicated && !storage.AsksForReplication) return null;
        var (reason, message) = volume switch
        {
            { IsReplicated: false } => ("LocalVolume", volume.Replica?.Problem
                ?? "the claim was bound to a local volume. To replicate it, change its class to local and back"),
            _ when Array.Find(report.Problems, one => one.Reason is VolumeTrouble.WritesBlocked or VolumeTrouble.ReplicaDown
                or VolumeTrouble.NotInSync) is { } problem => ("Degraded", problem.Message),
            _ when report.Find(VolumeTrouble.NodeDown) is { } down => ("Degraded", down.Message),
            _ => ("InSync", $"nodes {volume.Node} and {report.Replica} have every synced write"),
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
    public static string WithoutOwner(LocalVolume volume, ClaimReport report) => report.Replica is { } replica
        ? report.Find(VolumeTrouble.NodeDown)?.Message ?? $"node {volume.Node} is stopped. Node {replica} takes over if it stays away"
        : volume.Replica is { IsInSync: true } stored
        ? $"nodes {volume.Node} and {stored.Node}, which have its copies, are both down: its pods wait for either"
        : $"its only current copy is on node {volume.Node}, which is down: its pods wait for that node. Only if that machine is lost "
            + "for good, see 'gossip volume promote --help'";
}
