using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// The finalizers that Kubernetes' own controllers add and remove. Here one is added when a deletion starts and has to wait, so an object
/// that nothing holds back is gone at once.
/// </summary>
sealed class Finalizers(SlotTable slots)
{
    /// <summary>Manifests that were exported from a cluster have them. Their work is done at once here, or does not exist.</summary>
    static readonly string[] Idle =
        ["orphan", "batch.kubernetes.io/job-tracking", "kubernetes.io/pv-controller", "service.kubernetes.io/load-balancer-cleanup"];

    /// <summary>A running pod keeps its files open while its node restarts. A sleeping one needs the claim afterwards.</summary>
    static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Those that an object has once its deletion starts.</summary>
    public ImmutableArray<string> AtDeletion(CatalogObject held, bool inForeground, Instant now)
    {
        var all = held.Finalizers;
        if (ObjectKinds.Of(held.Name).Finalizer is { } own && !all.Contains(own) && IsInUse(held, now)) all = all.Add(own);
        var waits = inForeground && slots.Garbage.Owners.HasDependents(held.Uid) && !all.Contains(OwnerBook.Foreground);
        return waits ? all.Add(OwnerBook.Foreground) : all;
    }

    /// <summary>Those that still hold back an object that is being deleted.</summary>
    public ImmutableArray<string> Remaining(CatalogObject held, Instant now) => held.Finalizers.RemoveAll(name =>
        name == OwnerBook.Foreground ? !slots.Garbage.Owners.IsBlocked(held.Uid)
        : name == ObjectKinds.Of(held.Name).Finalizer ? !IsInUse(held, now)
        : Idle.Contains(name));

    bool IsInUse(CatalogObject held, Instant now) => ObjectKinds.RoleOf(held.Name) switch
    {
        KindRole.Claim => IsMounted(held, now),
        KindRole.Volume => Uid.TryParse(VolumeSpec.Read(held.Uid, held.Name.Name, held.Json, new TemplateFaults()).ClaimUid) is { } claim
            && slots.Objects.Find(claim) is not null,
        _ => slots.Garbage.Contents.Of(held).Any(),
    };

    /// <summary>A claim whose files or node are lost must be deletable while its pods wait, so only pods that have started count.</summary>
    bool IsMounted(CatalogObject claim, Instant now)
    {
        if (slots.Objects.Find(claim.Name) is { } counting && counting != claim) return false;
        if (ClaimFiles.StateOf(claim) == FilesState.Lost) return false;
        if (IsOfSleeper(claim, now)) return true;
        var users = ClaimBook.NodeOf(claim) is { } node
            ? slots.AdmissionsOf(NodeId.Of(node))
            : ClaimBook.VolumeOf(claim).Length > 0 ? slots.Slots.SelectMany(slot => slot.Admissions) : [];
        return users.Any(held => held.Status is { HasEnded: false, StartedAt.UnixMilliseconds: > 0 }
            && slots.Nodes.Answers(held.Node, TimeSpan.Zero, now) && slots.Find(held.Run.Pod) is { } slot
            && slot.Template.Volumes.Any(volume => volume is ClaimVolume mounted && ClaimBook.NameOf(mounted, slot) == claim.Name));
    }

    /// <summary>A workload that sleeps still uses its volume, so it must be deleted or scaled to 0 first.</summary>
    bool IsOfSleeper(CatalogObject claim, Instant now)
    {
        var hasFiles = ClaimBook.NodeOf(claim) is { } node
            ? slots.Nodes.Answers(NodeId.Of(node), RestartTimeout, now)
            : ClaimBook.VolumeOf(claim).Length > 0;
        return hasFiles && MountedVolumes.PodsByClaim(claim.Name.Namespace, slots.Objects, one => one.MaySleep).Contains(claim.Name);
    }
}
