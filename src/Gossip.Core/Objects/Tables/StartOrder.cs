using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>Repeats the order of a first start when a pod wakes, or when something that it depends on is asleep.</summary>
static class StartOrder
{
    /// <summary>A dependency that has crashed so often is not about to serve.</summary>
    const int MaxRestarts = 2;

    /// <summary>Leaves a waking pod time to start within the two minutes for which its callers are held.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(100);

    public static bool AppliesTo(PodTemplate pod) => !pod.DependsOn.IsEmpty || !pod.AfterStarted.IsEmpty || !pod.Relations.After.IsEmpty;

    /// <summary>The Deployments and StatefulSets that start before the pod, and whether each must be ready or only running.</summary>
    public static IEnumerable<(CatalogObject Workload, bool MustBeReady)> Before(Slot slot, Catalog objects)
    {
        var @namespace = slot.Workload.Namespace;
        var ready = SelectorsOf(slot.Template.DependsOn);
        var running = SelectorsOf(slot.Template.AfterStarted);
        foreach (var other in objects.OfKind(DeploymentKind.Kind, @namespace).Concat(objects.OfKind(StatefulSetKind.Kind, @namespace)))
        {
            if (other.Uid == slot.Id.Workload || other.Spec?.Template?.Labels is not { } labels) continue;
            var mustBeReady = ready.Any(one => one.Matches(labels)) || slot.Template.Relations.After.Contains(other.Name.Name);
            if (mustBeReady || running.Any(one => one.Matches(labels))) yield return (other, mustBeReady);
        }

        Selector[] SelectorsOf(IEnumerable<string> services) =>
        [
            .. services.Select(name => objects.Find(new ObjectName(ServiceKind.Kind, @namespace, name))?.Json(Fields.Selector) ?? default)
                .Select(json => json.IsEmpty ? null : Selector.TryRead(json, out _)).OfType<Selector>().Where(one => !one.IsEmpty),
        ];
    }

    /// <summary>Whether it does not serve yet, but is about to. One that is stopped or broken is not worth waiting for.</summary>
    public static bool IsStarting(CatalogObject workload, bool mustBeReady, IMemberList members, WallTime now)
    {
        if (workload.Sleep.Phase != SleepPhase.Awake) return true;
        var isAnyStarting = false;
        foreach (var slot in workload.Slots.Where(slot => slot is { IsDesired: true, IsGated: false }))
        {
            if (PodJudge.First(slot, members)?.Status is not { } status) isAnyStarting |= MayBePlaced(slot, members);
            else if (mustBeReady ? status.Ready : status.Phase == PodPhase.Running) return false;
            else if (status.ReadySince == default) isAnyStarting |= !IsBroken(status);
            else isAnyStarting |= now.UnixMilliseconds - status.ReadySince.UnixMilliseconds < MaxWait.TotalMilliseconds; // a restart
        }
        return isAnyStarting;
    }

    static bool IsBroken(AdmissionStatus status) => status.Reason is PodReasons.FailedMount or PodReasons.VolumeLost
        || status.Containers.Any(one =>
            one.Restarts >= MaxRestarts || one.Reason is PodReasons.ImagePullBackOff or PodReasons.ContainerConfigError);

    /// <summary>A wake can fail a round while its last run still has the capacity.</summary>
    static bool MayBePlaced(Slot slot, IMemberList members) =>
        slot.Wake is not null && (slot.Home is not { } home || members.Find(home) is { HasPods: true })
        || slot.LastRound is not { } round || round.Winner != NodeId.None || round.Run.Epoch != slot.NextEpoch;
}
