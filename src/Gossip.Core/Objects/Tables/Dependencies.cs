using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// Whether services have a ready endpoint, by this node's own tables and members. The pod that was one the last time
/// is looked at first, so that as long as nothing is lost the answer costs nothing.
/// </summary>
sealed class Dependencies(SlotTable slots, IMemberList members)
{
    sealed class Service
    {
        public ulong Version { get; set; }
        public Selector? Selector { get; set; }
        public PodId Witness { get; set; }
    }

    readonly Dictionary<ObjectName, Service> known = []; // never enumerated

    /// <summary>The first service that the pod depends on and that nobody serves; null when all is well.</summary>
    public string? Missing(PodTemplate template, string @namespace, Instant now)
    {
        foreach (var name in template.DependsOn)
            if (!IsServed(new ObjectName(ServiceKind.Kind, @namespace, name), now)) return name;
        return null;
    }

    /// <summary>Why a Job or a started Service holds the pod back; null if none does. Neither matters once the pod has started.</summary>
    public string? Awaited(PodTemplate template, string @namespace, Instant now)
    {
        foreach (var name in template.AfterJobs)
        {
            var state = slots.Objects.Find(new ObjectName(JobKind.Kind, @namespace, name)) switch
            {
                null or { IsDeleting: true } => "does not exist",
                { End: null } => "has not completed",
                { End.Failure.Length: > 0 } => "has failed",
                _ => null,
            };
            if (state is not null) return $"job/{name} {state}";
        }
        foreach (var name in template.AfterStarted)
            if (!HasStarted(new ObjectName(ServiceKind.Kind, @namespace, name), now)) return $"svc/{name} has no running pod";
        return null;
    }

    /// <summary>Its version ran before its workload slept. It would have kept running, whatever has become of its Jobs since.</summary>
    public bool IsWaking(Slot slot) =>
        slots.Objects.Find(slot.Id.Workload) is { MaySleep: true, Sleep.MinEpoch.Value: > 0, Rollout: { } rollout }
        && slot.Id.Template == (rollout.IsWhole ? rollout.Target : rollout.Proven);

    /// <summary>A workload that comes before the pod in the <see cref="StartOrder"/>, and is on its way; null for none.</summary>
    public CatalogObject? Starting(Slot slot, WallTime now)
    {
        if (!StartOrder.AppliesTo(slot.Template)) return null;
        foreach (var (workload, mustBeReady) in StartOrder.Before(slot, slots.Objects))
            if ((workload.MaySleep || IsWaking(slot)) && StartOrder.IsStarting(workload, mustBeReady, members, now)) return workload;
        return null;
    }

    /// <summary>A Job's pod may end before this node has seen it run.</summary>
    bool HasStarted(ObjectName service, Instant now) =>
        slots.Objects.Find(service) is { } held && SelectorOf(held) is { IsEmpty: false } selector
        && (slots.Slots.Any(slot => slot.Workload.Namespace == service.Namespace && selector.Matches(slot.Labels)
                && (slot.Succeeded || slot.IsDesired && slots.Standing(slot, now) is { Phase: PodPhase.Running }))
            || ServesOnDemand(service.Namespace, selector) || WasRestoredComplete(service.Namespace, selector));

    /// <summary>Such a Job has no pods.</summary>
    bool WasRestoredComplete(string @namespace, Selector selector) => slots.Objects.OfKind(JobKind.Kind, @namespace).Any(job =>
        job is { End.Failure: "", Spec.Template: { } template } && JobTerms.Read(job.Json).Finished is not null
        && selector.Matches(template.Labels));

    bool ServesOnDemand(string @namespace, Selector selector) =>
        slots.Objects.OfKind(DeploymentKind.Kind, @namespace).Concat(slots.Objects.OfKind(StatefulSetKind.Kind, @namespace))
            .Any(workload => workload is { ServesOnDemand: true, IsDeleting: false } && selector.Matches(workload.Spec!.Template!.Labels));

    /// <summary>Whether a pod is one of those that serve what the other depends on.</summary>
    public static bool Serves(Slot slot, Slot dependent, SlotTable slots)
    {
        var @namespace = dependent.Workload.Namespace;
        if (!string.Equals(slot.Workload.Namespace, @namespace, StringComparison.Ordinal)) return false;
        if (slot.Workload.Kind == JobKind.Kind && dependent.Template.AfterJobs.Contains(slot.Workload.Name)) return true;
        foreach (var name in dependent.Template.DependsOn.AddRange(dependent.Template.AfterStarted))
        {
            if (slots.Objects.Find(new ObjectName(ServiceKind.Kind, @namespace, name)) is not { } held) continue;
            if (SelectorOf(held) is { IsEmpty: false } selector && selector.Matches(slot.Labels)) return true;
        }
        return false;
    }

    /// <summary>Whether any service leads to a pod.</summary>
    public static bool IsBehindService(Slot slot, SlotTable slots)
    {
        foreach (var service in slots.Objects.OfRole(KindRole.Service))
            if (Selects(service, slot)) return true;
        return false;
    }

    static bool Selects(CatalogObject service, Slot slot) =>
        string.Equals(service.Name.Namespace, slot.Workload.Namespace, StringComparison.Ordinal)
        && SelectorOf(service) is { IsEmpty: false } selector && selector.Matches(slot.Labels);

    static Selector? SelectorOf(CatalogObject service) =>
        service.Json(Fields.Selector) is { IsEmpty: false } json ? Selector.TryRead(json, out _) : null;

    bool IsServed(ObjectName name, Instant now)
    {
        if (slots.Objects.Find(name) is not { } held)
        {
            known.Remove(name);
            return false;
        }
        if (!known.TryGetValue(name, out var service)) known.Add(name, service = new Service());
        if (service.Version != held.Version)
        {
            service.Version = held.Version;
            service.Selector = SelectorOf(held);
            service.Witness = default;
        }
        if (service.Selector is not { IsEmpty: false } selector) return false;
        if (slots.Find(service.Witness) is { } witness && IsReady(witness, now)) return true;
        foreach (var slot in slots.Slots)
        {
            if (!string.Equals(slot.Workload.Namespace, name.Namespace, StringComparison.Ordinal)) continue;
            if (!selector.Matches(slot.Labels) || !IsReady(slot, now)) continue;
            service.Witness = slot.Id;
            return true;
        }
        return ServesOnDemand(name.Namespace, selector);
    }

    /// <summary>As endpoints are shown: wanted, and its owner is live and says that it is ready.</summary>
    bool IsReady(Slot slot, Instant now) =>
        slot.IsDesired && slots.Standing(slot, now) is { IsReady: true } standing && members.Find(standing.Node) is { HasPods: true }
        && !IsAboutToStop(slot);

    /// <summary>A pod that was applied together with its dependency's new version must not start on the strength of the old one.</summary>
    bool IsAboutToStop(Slot slot) =>
        slots.Objects.Find(slot.Id.Workload) is { Spec.Template: { } desired, Revisions.IsEmpty: false } workload
        && slot.Id.Template != desired.Hash && Rollouts.RolloutRules.Of(workload) is { IsRecreate: true, IsPaused: false };
}
