using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>Decides whether a waking pod returns to the node where it fell asleep, or goes to the best bidder.</summary>
sealed class WakePlacement(IMemberList members, PlacedPods placed, Hearsay hearsay)
{
    public static bool WritesToNode(PodTemplate pod) => pod.Volumes.Any(volume => volume is HostPathVolume
        && pod.AllContainers.Any(container => container.Mounts.Any(mount => mount.Volume == volume.Name && !mount.ReadOnly)));

    public static bool HasFewNodes(PodTemplate pod) => pod.Volumes.Any(volume => volume is ClaimVolume) || WritesToNode(pod)
        || pod.NamesNode || pod.NodeSelector.Count > 0 || !pod.NodeAffinity.Required.IsDefaultOrEmpty;

    /// <summary>Null unless the pod wakes, and that node still has its pods.</summary>
    public Member? LastNodeOf(Slot slot) =>
        slot.Wake is { } kept && members.Find(NodeId.Of(kept.Node)) is { HasPods: true } node ? node : null;

    /// <summary>The only node to invite; null for any.</summary>
    public NodeId? ReturnsTo(Slot slot, bool isRetry)
    {
        if (LastNodeOf(slot) is not { } node || !slot.MayGoTo(node.Id)) return null;
        var pod = slot.Template;
        if (slot.Home is not null) return node.Id;
        if (WritesToNode(pod))
            return Filtering.PassesFixed(pod, hearsay.Of(node, placed.Around(slot)) with { Unready = "" }) ? node.Id : null;

        // Another node might need the registry, and would keep the callers waiting for a pull.
        var hasRoom = node.State == MemberState.Alive && Filtering.PassesAlone(pod, hearsay.Of(node, default));
        return !isRetry && hasRoom && NeedsRegistry(pod) ? node.Id : null;
    }

    static bool NeedsRegistry(PodTemplate pod) => RuntimeNames.RunsImages(pod.RuntimeClass)
        && pod.AllContainers.Any(one => ImageName.TryRead(one.Image, out var name) && name.Registry != ImageName.ClusterRegistry);
}
