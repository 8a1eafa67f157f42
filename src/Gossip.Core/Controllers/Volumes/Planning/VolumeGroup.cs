using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Core.Volumes;

/// <summary>Volumes that must be on one node, because pods use them together, directly or not, and those pods.</summary>
sealed record VolumeGroup(List<ObjectName> Claims, List<LocalVolume> Volumes, List<Slot> Pods)
{
    public static VolumeGroup Of(LocalVolume volume, ClaimBook claims, Catalog objects)
    {
        List<ObjectName> names = [volume.Claim];
        List<Slot> pods = [];
        var sleeping = MountedVolumes.PodsByClaim(volume.Claim.Namespace, objects, workload => workload.IsAsleep);
        for (var i = 0; i < names.Count; i++)
            foreach (var pod in claims.PodsOf(names[i]).Concat(sleeping[names[i]]).Except(pods).ToArray())
            {
                pods.Add(pod);
                names.AddRange([.. ClaimsOf(pod).Concat(ClaimBook.CompanionsOf(pod)).Except(names)]);
            }
        var others = names.Skip(1).Select(name => objects.Find(name) is { } claim ? LocalVolume.Of(claim) : null);
        return new VolumeGroup(names, [volume, .. others.OfType<LocalVolume>()], pods);
    }

    /// <summary>A volume that is not replicated cannot follow the others, so it leads.</summary>
    public LocalVolume Leader => Volumes.MinBy(one => (one.IsReplicated, one.Uid))!;

    /// <summary>Also true of a pod that is no longer desired, such as the old version in a rollout.</summary>
    public bool IsUsedBy(Slot pod) => ClaimsOf(pod).Any(Claims.Contains);

    /// <summary>Whether the other volumes on the node could go to the target at once. The pods then stop only one time.</summary>
    public bool AreOthersReady(string node, string target) => Volumes.Skip(1).Where(one => one.IsReplicated && one.Node == node)
        .All(one => one.Replica is { IsInSync: true } replica && replica.Node == target);

    static IEnumerable<ObjectName> ClaimsOf(Slot pod) =>
        pod.Template.Volumes.OfType<ClaimVolume>().Select(volume => ClaimBook.NameOf(volume, pod));
}
