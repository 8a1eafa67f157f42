using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>The <see cref="WorkClass"/> of a pod, from what its user wrote.</summary>
static class PodWork
{
    public static WorkClass ClassOf(Slot slot, Catalog objects)
    {
        if (LockOf(slot, objects) is not null) return WorkClass.NeverTwice;
        var policy = slot.Template.RestartPolicy;
        var runsToEnd = slot.Workload.Kind switch
        {
            JobKind.Kind => true,
            PodKind.Kind => policy != PodRestartPolicy.Always,
            DeploymentKind.Kind => policy == PodRestartPolicy.Never,
            _ => false,
        };
        return runsToEnd ? WorkClass.AtLeastOnce : WorkClass.Replicated;
    }

    /// <summary>It must not repeat: a bare Pod that never restarts, or the pod of a Job without retries.</summary>
    public static bool RunsOnce(Slot slot, Catalog objects) => slot.Workload.Kind switch
    {
        PodKind.Kind =>
            slot.Template.RestartPolicy == PodRestartPolicy.Never && slot.Template.Annotations[KindPod.RunAgainAnnotation] != "true",
        JobKind.Kind => objects.Find(slot.Id.Workload) is { } job && JobTerms.ForbidsRetries(job.Json),
        _ => false,
    };

    /// <summary>
    /// The key of its <see cref="RunLocks">run lock</see>, which outlasts its template and its object. Null if its runs may overlap, or
    /// if a singleton's lease keeps them apart.
    /// </summary>
    public static ulong? LockOf(Slot slot, Catalog objects)
    {
        var owner = slot.Workload;
        if (owner.Kind is not (PodKind.Kind or JobKind.Kind or StatefulSetKind.Kind)) return null;
        var runsOnce = RunsOnce(slot, objects);
        if (slot.Template.IsSingleton && !runsOnce) return null;
        if (owner.Kind == StatefulSetKind.Kind) return KeyOf(owner, slot.Id.Key.Value);
        if (owner.Kind == PodKind.Kind) return runsOnce ? KeyOf(owner, 0) : null;
        if (objects.Find(slot.Id.Workload) is not { } job) return null;
        if (ExclusiveOwnerOf(job) is { } cron && !PrefersAvailability(cron, objects)) return KeyOf(cron, 0);
        return runsOnce || JobTerms.ForbidsOverlap(job.Json) ? KeyOf(owner, 0) : null;
    }

    /// <summary>No other side of a partition can run it: it was created on this one, or only this node can have it.</summary>
    public static bool IsUnshared(Slot slot, Catalog objects, IMemberList members)
    {
        // Each side can bind the claim of a pod that must not repeat, because that comes before its lock.
        var hasVolumeHere = slot.Home == members.Self && !RunsOnce(slot, objects);
        var isTiedHere = hasVolumeHere || (slot.Template.NamesNode && NodeId.Of(slot.Template.NodeName) == members.Self);

        // A bare Pod may be applied again with another node.
        if (isTiedHere && !PodKind.IsOf(slot.Workload)) return true;
        return SourceOf(slot, objects) is { } source && IsUnshared(source, ClassOf(slot, objects), members);
    }

    /// <summary>
    /// A link that works one way can bring this side a new object of the leading side. So for work that must never run twice, the object
    /// itself must say that it was created off the leading side.
    /// </summary>
    public static bool IsUnshared(CatalogObject source, WorkClass work, IMemberList members)
    {
        if (!members.Authority.IsUnshared(source.CreatedAt)) return false;
        var noSideLeads = !members.Authority.IsOutnumbered && members.Roster is not { Exists: true };
        return work != WorkClass.NeverTwice || source.Birth.IsProvisional || noSideLeads;
    }

    /// <summary>The object that its user wrote: its workload, or the CronJob whose Jobs must not overlap.</summary>
    public static CatalogObject? SourceOf(Slot slot, Catalog objects)
    {
        var workload = objects.Find(slot.Id.Workload);
        return workload is not null && ExclusiveOwnerOf(workload) is { } cron ? objects.Find(cron) : workload;
    }

    /// <summary>The CronJob that made the Job, if its Jobs must not overlap.</summary>
    static ObjectName? ExclusiveOwnerOf(CatalogObject job) => job.Row[Fields.Exclusive] is { IsNull: false } cell
        ? new ObjectName(CronJobKind.Kind, job.Name.Namespace, Encoding.UTF8.GetString(cell.Value.Span))
        : null;

    /// <summary>That choice also frees a Job that is already waiting.</summary>
    static bool PrefersAvailability(ObjectName cron, Catalog objects) =>
        objects.Find(cron) is { } found && CronTerms.RequiresMajority(found.Json) == "false";

    static ulong KeyOf(ObjectName owner, ulong ordinal) =>
        StableHash.Mix(StableHash.Of($"{owner.Kind}/{owner.Namespace}/{owner.Name}"), ordinal);
}
