using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Groups the nodes that have pods by machine, and collects what the members have published about each machine.</summary>
sealed class PeerPlanner
{
    /// <summary>The statuses of the last plan, so that only changed rows are parsed again. Looked up only.</summary>
    Dictionary<ObjectView, NetworkStatus?> parsed = new(ReferenceEqualityComparer.Instance);

    /// <summary>A node with a pod range.</summary>
    sealed record Holder(NodeView Node, Ipv4Range Range, NetworkStatus? Status)
    {
        public string Name => Node.Member.Name;

        public bool RequiresEncryption => Node.Member.Card.TunnelKey.Length > 0;

        public Dictionary<string, PathStatus> Paths =>
            field ??= (Status?.Paths ?? []).DistinctBy(path => path.Peer).ToDictionary(path => path.Peer, StringComparer.Ordinal);
    }

    /// <param name="ranges">The pod range of each node whose claim counts.</param>
    /// <param name="local">The nodes of this machine.</param>
    public PathPlan Plan(ClusterView view, Dictionary<string, Ipv4Range> ranges, HashSet<string> local)
    {
        var holders = HoldersOf(view, ranges);
        if (holders.Find(holder => holder.Node.Member.Id == view.Self) is not { } self)
        {
            // A node that has no range yet already needs routes, for its Ingress and Services.
            if (view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self) is not { } node) return PathPlan.None;
            self = new Holder(node, default, null);
        }
        var others = holders.FindAll(holder => holder.Node.Member.HasPods && !local.Contains(holder.Name));
        var reports = others.SelectMany(holder => holder.Paths.Values).ToLookup(path => path.Peer, StringComparer.Ordinal);
        var relays = others.FindAll(holder => HasTunnel(self, holder));
        var peers =
            from machine in others.GroupBy(holder => $"{holder.Node.Member.Address.Host} {holder.Status?.Machine}")
            let nodes = machine.OrderBy(holder => holder.Status is not { HasResponder: true })
                .ThenBy(holder => !holder.Node.Member.IsLive).ThenBy(holder => holder.Name, StringComparer.Ordinal).ToList()
            select PeerOf(self, nodes, reports[nodes[0].Name], ChooseRelay(self, nodes[0], relays, reports));
        ImmutableArray<PodPeer> sorted = [.. peers.OrderBy(peer => peer.Name, StringComparer.Ordinal)];
        var present = others.Select(holder => holder.Name).Concat(local);
        return new PathPlan(self.Name, self.Node.Member.Address, self.Status, sorted)
        {
            Absent = [.. ranges.Keys.Except(present).Order(StringComparer.Ordinal)],
            NeedsVpnPort = self.Status is { Port: NetworkStatus.VpnPort }
                && view.PodIndex.Placed.Any(pod => NetworkStatus.HasVpnPort(pod.Template) && local.Contains(pod.NodeName)),
        };
    }

    /// <inheritdoc cref="PodPeer.IsResponsive"/>
    public static bool IsResponsive(NodeView node) =>
        node.Member is { State: MemberState.Alive, IsUnanswered: false, Capacity: { HasStarted: true, IsStopping: false } };

    List<Holder> HoldersOf(ClusterView view, Dictionary<string, Ipv4Range> ranges)
    {
        var known = parsed;
        parsed = new(ReferenceEqualityComparer.Instance);
        List<Holder> holders = [];
        foreach (var node in view.Nodes)
        {
            if (!ranges.TryGetValue(node.Member.Name, out var range)) continue;
            NetworkStatus? status = null;
            if (NetworkStatusJson.IsPublishedBy(node) && view.ObjectIndex.Find(RangeBook.NameOf(node.Member.Name)) is { } row)
                status = parsed[row] = known.GetValueOrDefault(row) ?? NetworkStatusJson.Of(node, view);
            holders.Add(new Holder(node, range, status));
        }
        return holders;
    }

    static PodPeer PeerOf(Holder self, List<Holder> nodes, IEnumerable<PathStatus> reports, string relay)
    {
        var (manager, member) = (nodes[0], nodes[0].Node.Member);
        var endpoints = reports.Where(path => path is { IsDown: false, Kind: PathKind.WireGuard, Endpoint.Length: > 0 });
        return new PodPeer(manager.Name, member.Address, ImmutableArray.CreateRange(nodes.Select(node => node.Range)))
        {
            Status = manager.Status is { } status ? status with { Paths = [] } : null,
            IsStarting = manager.Status is null && NetworkStatusJson.IsPublishedBy(manager.Node),
            IsResponsive = IsResponsive(manager.Node) && manager.Status is not { IsPortTaken: true },
            RequiredKey = self.RequiresEncryption ? member.Card.TunnelKey : "",
            Reverse = manager.Paths.GetValueOrDefault(self.Name),
            Endpoints = [.. endpoints.Select(path => path.Endpoint).Distinct().Order(StringComparer.Ordinal)],
            Relay = relay,
            Complaints = reports.Count(path => path.IsDown || path.Kind == PathKind.Relay),
        };
    }

    /// <summary>
    /// Both ends must take the same relay, because WireGuard accepts a range's packets from one peer only. So the choice depends only on
    /// what all have published. It prefers a member that is not behind NAT itself.
    /// </summary>
    static string ChooseRelay(Holder self, Holder peer, List<Holder> relays, ILookup<string, PathStatus> reports)
    {
        var isNeeded = self.Paths.GetValueOrDefault(peer.Name) is { IsDown: true } or { Kind: PathKind.Relay }
            || peer.Paths.GetValueOrDefault(self.Name) is { IsDown: true } or { Kind: PathKind.Relay };
        if (!isNeeded) return "";
        var pair = StableHash.Of(self.Name) ^ StableHash.Of(peer.Name);
        bool IsBehindNat(Holder relay) =>
            self.Paths.GetValueOrDefault(relay.Name) is { CrossesNat: true } || reports[relay.Name].Any(path => path.Endpoint.Length > 0);
        return relays.Where(relay => relay.Name != peer.Name && HasTunnel(peer, relay))
            .OrderBy(relay => relay.Node.Member.State == MemberState.Suspect)
            .ThenBy(IsBehindNat)
            .ThenBy(relay => StableHash.Mix(pair, StableHash.Of(relay.Name)))
            .FirstOrDefault()?.Name ?? "";
    }

    /// <summary>Both say that WireGuard works directly between them.</summary>
    static bool HasTunnel(Holder one, Holder other)
    {
        if (one.Status is not { HasResponder: true } || other.Status is not { HasResponder: true }) return false;
        var isExpected = one.RequiresEncryption && other.RequiresEncryption;
        bool Works(PathStatus? path) => path is null ? isExpected : path is { Kind: PathKind.WireGuard, IsDown: false, WasEncrypted: true };
        return Works(one.Paths.GetValueOrDefault(other.Name)) && Works(other.Paths.GetValueOrDefault(one.Name));
    }
}
