using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Claims;

static class MountedVolumes
{
    /// <summary>The volumes of a pod's bound claims that are in a node's data directory.</summary>
    public static IEnumerable<LocalVolume> Of(Slot slot, Catalog objects) => slot.Template.Volumes.OfType<ClaimVolume>()
        .Select(volume => objects.Find(ClaimBook.NameOf(volume, slot)) is { } claim ? LocalVolume.Of(claim) : null)
        .OfType<LocalVolume>();

    /// <summary>The pods that some Deployments and StatefulSets have when they are awake.</summary>
    public static ILookup<ObjectName, Slot> PodsByClaim(string @namespace, Catalog objects, Predicate<CatalogObject> isWanted) => (
        from workload in objects.OfKind(DeploymentKind.Kind, @namespace).Concat(objects.OfKind(StatefulSetKind.Kind, @namespace))
        where workload is { IsDeleting: false, Spec.Template.Volumes.IsEmpty: false } && isWanted(workload)
        let template = workload.Spec!.Template!
        from key in workload.Spec!.Keys
        let pod = new Slot(new PodId(workload.Uid, key, template.Hash), workload.Name, template)
        from volume in template.Volumes.OfType<ClaimVolume>()
        select (Claim: ClaimBook.NameOf(volume, pod), Pod: pod)).ToLookup(use => use.Claim, use => use.Pod);
}
