using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.View;

namespace Gossip.Core.Floating;

/// <summary>An address that needs a holder, as it concerns this node.</summary>
/// <param name="Unmet">What another node could serve there, and this one cannot.</param>
/// <param name="Objection">Why no node may hold it; null if one may.</param>
sealed record AddressNeed(Ipv4 Address, ImmutableArray<string> Unmet, string? Objection);

/// <summary>Finds the addresses that are in use, and records each Service's so that it keeps it.</summary>
sealed class AddressNeeds(IMemberList members, ReachMeter reach, IRowWriter writer)
{
    static readonly DerivedIndex<ObjectView, ObjectView> MayHaveAddress = ObjectIndex.Subset(stored =>
        ObjectKinds.RoleOf(stored.Name) == KindRole.Service && (stored.FloatingAddress is not null || LoadBalancers.IsOne(stored)));

    readonly HashSet<Uid> writing = []; // looked up only
    ClusterView? last;
    FloatingAssignment? assignment;

    public ImmutableArray<AddressNeed> All { get; private set; } = [];

    public void Update(ClusterView view, Turn turn)
    {
        if (ReferenceEquals(view, last)) return;
        if (last is null || view.ObjectIndex.Since(last.ObjectIndex).Any(pair => Matters((pair.Before ?? pair.After)!))
            || !view.Nodes.Select(node => node.Member.Card).SequenceEqual(last.Nodes.Select(node => node.Member.Card)))
        {
            assignment = FloatingAssignment.Of(view);
            reach.Assign(assignment, view);
        }
        last = view;
        var unmet = assignment!.Services.Where(one => one.Value.Address is not null && LacksPod(one.Key, view))
            .ToLookup(one => one.Value.Address, one => $"Service {one.Key.Namespace}/{one.Key.Name}");
        All = [.. assignment.Used.Select((address, index) => new AddressNeed(
            address, [.. index == 0 ? MissingServers(view) : [], .. unmet[address]], FloatingPool.Objection(address, view)))];
        if (IsRecorder()) Record(view, turn);
    }

    static bool Matters(ObjectView changed) =>
        ObjectKinds.RoleOf(changed.Name) is KindRole.Service or KindRole.FloatingPool or KindRole.Ingress;

    bool LacksPod(ObjectName service, ClusterView view) =>
        view.EndpointIndex.Find(service) is { Ready: [_, ..] ready } && !ready.Any(pod => NodeId.Of(pod.NodeName) == members.Self)
        && ServiceSpec.Of(view.ObjectIndex.Find(service)!).IsLocalOutside;

    IEnumerable<string> MissingServers(ClusterView view)
    {
        if (IsOnlyElsewhere(card => Uri.TryCreate(card.ApiUrl, UriKind.Absolute, out var api) && !api.IsLoopback)) yield return "the API";
        if (IsOnlyElsewhere(card => card.Labels[LoadBalancers.IngressLabel] is not null)) yield return "the Ingress";

        bool IsOnlyElsewhere(Predicate<NodeCard> serves) =>
            !serves(members.Find(members.Self)!.Card) && view.Nodes.Any(node => node.Member.IsLive && serves(node.Member.Card));
    }

    bool IsRecorder()
    {
        foreach (var member in members.Live)
            if (member.Capacity.Disk == DiskState.Healthy) return member.Id == members.Self;
        return false;
    }

    /// <summary>A Service that has lost its address loses the record too, or it would later take the address from a younger one.</summary>
    void Record(ClusterView view, Turn turn)
    {
        foreach (var service in view.ObjectIndex.Get(MayHaveAddress).Where(one => !one.NameConflict && !one.Deleting))
        {
            var address = assignment!.Services.GetValueOrDefault(service.Name).Address;
            if (service.FloatingAddress == address || !writing.Add(service.Uid)) continue;
            var value = address is null ? default(ReadOnlyMemory<byte>) : Encoding.UTF8.GetBytes($"{address}");
            writer.Edit(service.Uid, [(FloatingPoolKind.AssignedField, value)], turn, (row, _) => writing.Remove(row));
        }
    }
}
