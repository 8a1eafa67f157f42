using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Node.Draining;

/// <summary>Whether a pod's volumes tie it to a node.</summary>
static class VolumeTies
{
    /// <summary>It could start nowhere else after an eviction. A replicated volume follows its pod to the node of its replica.</summary>
    public static bool KeepOnNode(PodView pod, ClusterView view)
    {
        if (!pod.IsPinned) return false;
        var hasReplica = ClaimsOf(pod, view).Any(claim => claim.LocalVolume is { Replica.IsInSync: true });
        return !hasReplica || NeedNode(pod.NodeName, pod, view);
    }

    /// <summary>The sleeping workloads that cannot wake while the node is off.</summary>
    public static IEnumerable<Sleeper> SleepersOn(string node, ClusterView view) =>
        view.Sleepers.All.Where(sleeper => SleepingPods.Of(sleeper.Uid, view).Any(pod => NeedNode(node, pod, view)));

    /// <summary>That node has the only current copy of one of them.</summary>
    static bool NeedNode(string node, PodView pod, ClusterView view) => ClaimsOf(pod, view).Any(claim => OnlyNodeOf(claim) == node);

    static IEnumerable<ObjectView> ClaimsOf(PodView pod, ClusterView view) => pod.Template.Volumes.OfType<ClaimVolume>()
        .Select(volume => volume.IsOfPod ? $"{volume.Name}-{pod.Name}" : volume.Claim)
        .Select(claim => view.ObjectIndex.Find(new ObjectName(Core.Kinds.PersistentVolumeClaimKind.Kind, pod.Namespace, claim)))
        .OfType<ObjectView>();

    /// <summary>Null if another node has a current copy, or can reach its PersistentVolume.</summary>
    static string? OnlyNodeOf(ObjectView claim) => claim.LocalVolume switch
    {
        { Replica.IsInSync: true } => null,
        { } volume => volume.Node,
        null => JsonTexts.Text(JsonTexts.TryParse(claim[Fields.Annotations] ?? default) ?? default, ClaimBinding.NodeAnnotation),
    };
}
