using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Node.Streams;
using Gossip.Node.Transport;

namespace Gossip.Node.Calls;

/// <summary>What a call does with a destination whose address is private to another network.</summary>
enum NatHandling
{
    /// <summary>The caller has its own way there.</summary>
    Ignore,
    Avoid,

    /// <summary>The caller uses <see cref="Destination.Relay"/>.</summary>
    Relay,
}

/// <summary>Keeps calls from addresses behind another NAT, and reports the nodes that they cannot reach. Thread-safe.</summary>
sealed class NatCalls(Func<ClusterView> currentView)
{
    readonly ConcurrentDictionary<string, string> avoided = new(StringComparer.Ordinal);
    readonly Lock gate = new();
    TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile NatPeers peers = NatPeers.None;

    /// <inheritdoc cref="RuntimeFacts.EndpointAcrossNat"/>
    public Func<NodeAddress, NodeAddress?> EndpointAcrossNat { get; set; } = _ => null;

    /// <inheritdoc cref="NetworkTransport.MayBeElsewhere"/>
    public Func<NodeAddress, bool> MayBeElsewhere { get; set; } = _ => false;

    public PodAccess? Pods { get; set; }

    public NatPeers Refresh(ClusterView view)
    {
        var found = NatPeers.Of(view, EndpointAcrossNat, MayBeElsewhere);
        lock (gate)
        {
            if (found.IsSameAs(peers)) return peers;
            peers = found;
            changed.SetResult();
            changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return found;
        }
    }

    /// <summary>Completes when a refresh has found other peers. The transport's paths change without a new view.</summary>
    public Task ChangedFrom(NatPeers known)
    {
        lock (gate) return known == peers ? changed.Task : Task.CompletedTask;
    }

    /// <param name="failure">Why none is left; null if some are, or if there was none.</param>
    public ImmutableArray<Destination> Usable(ImmutableArray<Destination> destinations, NatHandling handling, out string? failure)
    {
        failure = null;
        var nat = peers;
        if (nat.IsEmpty || handling == NatHandling.Ignore) return destinations;
        var view = currentView();
        var usable = ImmutableArray.CreateBuilder<Destination>(destinations.Length);
        string? cause = null;
        foreach (var one in destinations)
        {
            if (HiddenNodeOf(one, nat, view) is not { } node) usable.Add(one);
            else if (handling == NatHandling.Relay && one.Pod is { } pod && Pods is { } pods) usable.Add(Relayed(one, pod, pods));
            else cause = avoided.GetOrAdd(node, Explain, view);
        }
        if (usable.Count == 0 && cause is not null)
        {
            // A neighbour may have been heard since.
            if (Refresh(view) != nat) return Usable(destinations, handling, out failure);
            failure = cause;
        }
        return usable.DrainToImmutable();
    }

    /// <summary>Where to test whether the node's machine is up; null if none of its addresses leads there.</summary>
    public IPEndPoint? MachineOf(Member node)
    {
        if (!peers.IsHidden(node.Name)) return new IPEndPoint(node.Address.ToIPAddress(), node.Address.Port);
        var address = new PodReach(currentView()).TunnelledAddressOf(node.Name);
        return address is null ? null : new IPEndPoint(IPAddress.Parse($"{address}"), node.Address.Port);
    }

    /// <param name="runsPods">False for a host app. It may make no calls at all, so it reports only those that it has avoided.</param>
    public IEnumerable<HealthProblem> CheckHealth(IPodNetwork? network, bool runsPods)
    {
        var view = currentView();
        var nat = Refresh(view);
        if (nat.IsEmpty) return [];
        var lacking = runsPods ? nat.Unreachable(view, relays: network is not null) : [];
        var called = view.Nodes.Select(node => node.Member)
            .Where(member => member.IsLive && nat.IsAcross(member.Name) && avoided.ContainsKey(member.Name));
        var names = lacking.Concat(called).Select(member => member.Name).Distinct().ToList();
        if (names.Count == 0) return [];
        var others = names.Count > 1 ? $". This also concerns {string.Join(", ", names.Skip(1).Take(5))}" : "";
        return [new HealthProblem(PathHealth.Unreachable, Explain(names[0], view) + others)];
    }

    static Destination Relayed(Destination one, FarPod pod, PodAccess pods) =>
        one with { Relay = cancel => PodPortStream.OpenAsync(pods, pod, ((IPEndPoint)one.At).Port, isCounted: true, cancel) };

    static string Explain(string peer, ClusterView view) =>
        NatPeers.Explain(view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Name ?? "this node", peer);

    /// <summary>Hosts with one address make one destination without a node. It is usable if one of them is.</summary>
    static string? HiddenNodeOf(Destination destination, NatPeers nat, ClusterView view)
    {
        if (destination.At is not IPEndPoint at || destination is { Node: null, IsOfMembers: false }) return null;
        var ip = at.Address.ToString();
        var hosts = view.Nodes.Select(node => node.Member)
            .Where(member => destination.Node is { } id ? member.Id == id : member.Address.Host == ip).ToList();
        return hosts.Count > 0 && hosts.TrueForAll(member => nat.Hides(member.Name, ip)) ? hosts[0].Name : null;
    }
}
