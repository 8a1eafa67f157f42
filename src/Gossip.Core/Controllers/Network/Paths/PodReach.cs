using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Which nodes share this machine, and how it reaches the pods of the others, by what its nodes have published.</summary>
sealed class PodReach
{
    readonly Dictionary<string, PathStatus> paths = new(StringComparer.Ordinal); // looked up only
    readonly Dictionary<string, Ipv4> tunnelled = new(StringComparer.Ordinal); // looked up only
    readonly NatPeers nat;

    public PodReach(ClusterView view, NatPeers? nat = null)
    {
        this.nat = nat ?? NatPeers.None;
        if (view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self) is not { } self) return;
        var local = NodesOnMachineOf(self, view).Where(node => !this.nat.IsHidden(node.Member.Name)).ToList();
        Local.UnionWith(local.Select(node => node.Member.Name));
        var managers = local.Where(node => node.Member.IsLive).OrderBy(node => node != self)
            .Select(node => NetworkStatusJson.Of(node, view));
        if (managers.FirstOrDefault(status => status is { HasResponder: true }) is not { Paths.IsEmpty: false } published) return;
        var nodes = view.Nodes.ToDictionary(node => node.Member.Name, StringComparer.Ordinal);
        foreach (var path in published.Paths)
            if (nodes.TryGetValue(path.Peer, out var peer)) Add(peer, path, published, view);
    }

    /// <summary>The names of the nodes on this machine. Looked up only.</summary>
    public HashSet<string> Local { get; } = new(StringComparer.Ordinal);

    /// <summary>Null if the path works as expected, or is not tested.</summary>
    public PathStatus? PathTo(string node) => paths.GetValueOrDefault(node);

    public bool IsDown(string node) => PathTo(node) is { IsDown: true };

    /// <summary>A connection to the node's pods is likely to work. Whoever has a choice of endpoints prefers these.</summary>
    public bool Reaches(NodeView node) => node.Member.IsReachable && !IsDown(node.Member.Name);

    /// <summary>
    /// The address to call an endpoint at. That of a <c>hostNetwork</c> pod is its machine's, which behind NAT is private to another
    /// network. The machine also has the first address of its pod range.
    /// </summary>
    public string AddressOf(ServiceEndpoint endpoint) =>
        endpoint.Pod is { Template.HostNetwork: true } && tunnelled.TryGetValue(endpoint.NodeName, out var address)
            ? address.ToString()
            : endpoint.Ip;

    /// <summary>The first address of the node's pod range, if its own address is of no use here; else null.</summary>
    public Ipv4? TunnelledAddressOf(string node) => tunnelled.TryGetValue(node, out var address) ? address : null;

    /// <summary>Whether Services would be planned alike.</summary>
    public bool IsSameAs(PodReach other) =>
        nat.IsSameAs(other.nat) && Local.SetEquals(other.Local) && Covers(other) && other.Covers(this);

    bool Covers(PodReach other) => other.paths.All(pair => IsDown(pair.Key) == pair.Value.IsDown)
        && other.tunnelled.All(pair => tunnelled.GetValueOrDefault(pair.Key) == pair.Value);

    void Add(NodeView peer, PathStatus path, NetworkStatus own, ClusterView view)
    {
        var range = RangeBook.Read(view.ObjectIndex.Find(RangeBook.NameOf(path.Peer))?[PodRangeKind.RangeField] ?? default);

        // A server's own address works, but in plain text.
        bool SeesThisMachineAcrossNat() =>
            NetworkStatusJson.Of(peer, view)?.Paths.Any(back => back.CrossesNat && Local.Contains(back.Peer)) == true;
        var isFromBeforeUpgrade = own.IsFromEarlierRelease || own.EarlierPeers.Contains(path.Peer);
        var isNewServer = peer.Member.Address.IsPublicIpv4() && !isFromBeforeUpgrade;
        var wouldBeExposed = path.Kind == PathKind.WireGuard && (isNewServer || SeesThisMachineAcrossNat());
        var needsTunnel = path.CrossesNat || !peer.Member.Address.IsV4 || wouldBeExposed;
        foreach (var node in NodesOnMachineOf(peer, view))
        {
            paths[node.Member.Name] = path;
            if (needsTunnel && range is not null) tunnelled[node.Member.Name] = range.Value.First;
        }
    }

    /// <summary>Machines behind different NATs may have the same address, so their ids decide if both have published one.</summary>
    public static IEnumerable<NodeView> NodesOnMachineOf(NodeView node, ClusterView view)
    {
        var address = node.Member.Address with { Port = 0 };
        var alike = view.Nodes.Where(other => other.Member.Address with { Port = 0 } == address).ToList();
        if (alike.Count == 1 || NetworkStatusJson.Of(node, view) is not { } own) return alike;
        return alike.Where(other => NetworkStatusJson.Of(other, view) is not { } status || status.Machine == own.Machine);
    }
}
