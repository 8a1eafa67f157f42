using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.View;

/// <summary>Keeps the pods and endpoints of <see cref="ViewScope.NetworkPods"/>.</summary>
sealed class NetworkPods
{
    readonly SlotTable slots;
    readonly NodeId self;
    readonly EndpointViews services;
    ObjectIndex objects = ObjectIndex.Empty;
    PodIndex built = PodIndex.Empty;
    bool hasPolicies;

    public NetworkPods(SlotTable slots, IMemberList members)
    {
        this.slots = slots;
        self = members.Self;
        services = new EndpointViews(members);
        Pods = new PodViews(slots, members, Matters);
    }

    public PodViews Pods { get; }

    public (PodIndex Pods, EndpointIndex Endpoints) Build(ObjectIndex newObjects, Instant now)
    {
        FollowObjects(newObjects);
        built = Pods.Build(now);
        return (built, services.Build(objects, built, slots.Version));
    }

    /// <summary>A new Service or policy may concern pods that were left out so far.</summary>
    void FollowObjects(ObjectIndex newObjects)
    {
        var written = newObjects.Since(objects).Select(pair => pair.After?.Name).OfType<ObjectName>()
            .Where(name => ObjectKinds.RoleOf(name) == KindRole.Service).ToList();
        objects = newObjects;
        if (hasPolicies != objects.OfRole(KindRole.NetworkPolicy).Any())
        {
            hasPolicies = !hasPolicies;
            Pods.NoteAll();
        }
        if (written.Count == 0) return;
        var known = written.ConvertAll(services.SelectorOf);
        services.Build(objects, built, slots.Version);
        written = [.. written.Where((name, at) => services.SelectorOf(name) is { } selector && selector != known[at])];
        if (hasPolicies || written.Count == 0 || built.All.Count == slots.Slots.Count) return;
        var selectors = written.ToLookup(name => name.Namespace, services.SelectorOf, StringComparer.Ordinal);
        foreach (var slot in slots.Slots)
            foreach (var selector in selectors[slot.Workload.Namespace])
                if (selector?.Matches(slot.InitialLabels) == true && built.Find(slot.Id) is null) Pods.Note(slot.Id);
    }

    bool Matters(Slot slot)
    {
        var hasStarted = false;
        foreach (var placement in slot.Admissions)
        {
            // Such a pod cannot start until the tunnel has left its port.
            if (placement.Node == self && NetworkStatus.HasVpnPort(slot.Template)) return true;
            if (!placement.Has(StatusFlags.IsPrepared | StatusFlags.HasAddress)) continue;
            if (placement.Node == self) return true;
            hasStarted = true;
        }

        // Each run of a pod whose labels were edited may have others.
        return hasStarted && (hasPolicies || slot.Edits is not null || DockerNetwork.IsOn(slot.Template)
            || services.AnySelects(slot.Workload.Namespace, slot.InitialLabels));
    }
}
