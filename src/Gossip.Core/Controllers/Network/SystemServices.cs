using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>The Services that every cluster has: <c>kubernetes</c> and <c>kube-dns</c>. Nodes serve them, so none is stored.</summary>
static class SystemServices
{
    public static ServiceName Api(ClusterRanges ranges) =>
        new("default", "kubernetes", ranges.Api, "", [new NamedPort("https", PortProtocol.Tcp, 443)], []);

    public static ServiceName Dns(ClusterRanges ranges) => new(
        "kube-system", "kube-dns", ranges.Resolver, "",
        [new NamedPort("dns", PortProtocol.Udp, 53), new NamedPort("dns-tcp", PortProtocol.Tcp, 53)], []);

    public static ServiceName[] Names(ClusterRanges ranges) => [Api(ranges), Dns(ranges)];

    /// <summary>Where live nodes serve the API to other machines, in order of address. Only with TLS, and so with users.</summary>
    public static ImmutableArray<(NodeId Node, Backend At)> ApiServers(ClusterView view) =>
    [
        .. from node in view.Nodes
           where node.Member.State == MemberState.Alive
           let at = SharedApiOf(node.Member.Card)
           where at is not null
           orderby at!.Value.Address
           select (node.Member.Id, at.Value),
    ];

    /// <summary>Null unless other machines can reach it.</summary>
    public static Backend? SharedApiOf(NodeCard card) =>
        ApiOf(card) is { Address.Value: not 0 } at && at.Address.Value >> 24 != 127 ? at : null;

    /// <summary>Null without TLS or an IPv4 address.</summary>
    public static Backend? ApiOf(NodeCard card) =>
        Uri.TryCreate(card.ApiUrl, UriKind.Absolute, out var url) && url.Scheme == "https" && Ipv4.TryParse(url.Host) is { } address
            ? new Backend(address, (ushort)url.Port)
            : null;
}
