using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// The members that a NAT separates from this node, as its transport has found. Unlike <see cref="PodReach"/>, it also knows of nodes
/// without the kernel network. Immutable.
/// </summary>
sealed class NatPeers
{
    public static readonly NatPeers None = new();

    readonly HashSet<string> across = new(StringComparer.Ordinal); // looked up only
    readonly Dictionary<string, string> hidden = new(StringComparer.Ordinal); // the host of each name, looked up only

    public bool IsEmpty => across.Count == 0;

    /// <param name="endpointAcrossNat">See <see cref="RuntimeFacts.EndpointAcrossNat"/>.</param>
    /// <param name="mayBeElsewhere">Decides if no other endpoint is known, as of a peer that only a relay reaches.</param>
    public static NatPeers Of(
        ClusterView view, Func<NodeAddress, NodeAddress?> endpointAcrossNat, Func<NodeAddress, bool> mayBeElsewhere)
    {
        NatPeers? peers = null;
        foreach (var node in view.Nodes)
        {
            var member = node.Member;
            if (member.Id == view.Self) continue;
            var seen = endpointAcrossNat(member.Address);
            var isElsewhere = seen is { } endpoint && endpoint != member.Address
                ? endpoint.Host != member.Address.Host
                : mayBeElsewhere(member.Address);
            var isHidden = isElsewhere && IsPrivate(member.Address);
            if (seen is null && !isHidden) continue;
            peers ??= new NatPeers();
            peers.across.Add(member.Name);
            if (isHidden) peers.hidden[member.Name] = member.Address.Host;
        }
        return peers ?? None;
    }

    /// <summary>Leaves out the hosts behind NAT, unless all are. It goes by the published paths, so every node gets the same.</summary>
    public static IEnumerable<string> PreferReachable(IEnumerable<string> hosts, ClusterView view)
    {
        var nodes = view.Nodes.ToDictionary(node => node.Member.Name, StringComparer.Ordinal);
        var statuses = view.Nodes.ToDictionary(node => node.Member.Name, node => NetworkStatusJson.Of(node, view), StringComparer.Ordinal);
        var behindNat = new HashSet<string>(StringComparer.Ordinal);
        foreach (var observer in view.Nodes.Where(node => node.Member.IsLive).Select(node => node.Member.Name))
            foreach (var path in statuses[observer]?.Paths ?? [])
            {
                if (!nodes.TryGetValue(path.Peer, out var peer) || !IsPrivate(peer.Member.Address)) continue;
                var host = peer.Member.Address.Host;
                var isTranslated = path.Endpoint.Length > 0 && !path.Endpoint.StartsWith($"{host}:", StringComparison.Ordinal);
                // Machines that share a second network also see each other at other addresses, but then both do.
                if (isTranslated && statuses[path.Peer]?.PathTo(observer) is not { Endpoint.Length: > 0 }) behindNat.Add(host);
            }
        return hosts.All(behindNat.Contains) ? hosts : hosts.Where(host => !behindNat.Contains(host));
    }

    public bool IsAcross(string node) => across.Contains(node);

    /// <summary>The node's own address is private to another network. Here it leads nowhere, or to a stranger.</summary>
    public bool IsHidden(string node) => hidden.ContainsKey(node);

    /// <summary>Whether a NAT keeps a connection from that address of a pod on that node.</summary>
    public bool Hides(string node, string ip) =>
        IsAcross(node) && (ip.StartsWith("127.", StringComparison.Ordinal) || hidden.GetValueOrDefault(node) == ip);

    public bool IsSameAs(NatPeers other) => ReferenceEquals(this, other)
        || across.SetEquals(other.across) && hidden.Count == other.hidden.Count && hidden.Keys.All(other.hidden.ContainsKey);

    /// <summary>The live peers whose pods this node's pods or app cannot call, because the pod network does not join the two.</summary>
    /// <param name="relays">This node's network carries Services over the node's streams.</param>
    public IEnumerable<Member> Unreachable(ClusterView view, bool relays)
    {
        if (IsEmpty || view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self) is not { } self) return [];
        var hasKernel = HasKernelNetwork(self);
        var machineHasKernel = view.Nodes.Any(node => HasKernelNetwork(node) && node.Member.IsLive
            && node.Member.Address.Host == self.Member.Address.Host && !IsAcross(node.Member.Name));
        return from node in view.Nodes
               where node.Member.IsLive && IsAcross(node.Member.Name) && !Witness.Is(node.Member.Card) && IsUnreachable(node)
               select node.Member;

        bool IsUnreachable(NodeView peer) =>
            HasKernelNetwork(peer) ? !machineHasKernel : IsHidden(peer.Member.Name) && (hasKernel || !relays);
    }

    public static bool HasKernelNetwork(NodeView node) => node.Labels[NetworkTerms.PoliciesLabel] == "true";

    public static string Explain(string self, string peer) =>
        $"calls from {self} do not reach the pods of {peer}: a NAT is between the two, and not both have the kernel network. "
        + "Run both as root with --network kernel, or connect their machines with a VPN and bind them to its addresses";

    /// <summary>A public address works even if its machine's own packets leave from another, and so does one of IPv6.</summary>
    static bool IsPrivate(NodeAddress address) => address.IsV4 && !address.IsPublicIpv4();
}
