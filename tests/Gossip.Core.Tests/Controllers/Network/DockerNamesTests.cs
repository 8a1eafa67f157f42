using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Network;

/// <summary>Pod i has the address 10.48.0.i, and a Service 10.96.1.i after its first pod.</summary>
public class DockerNamesTests
{
    static readonly ServiceName[] Services =
    [
        Service("shop", "web", "my_web,web.local,db", 1, 2), Service("shop", "db", "", 3), Service("edge", "proxy", "example.org", 4),
        Service("blog", "web", "", 5), Service("blog", "hidden", "", 6),
    ];

    static readonly DockerPeer[] Peers =
    [
        Peer(1, "shop", "front"), Peer(2, "shop", "front"), Peer(3, "shop", ""), Peer(4, "edge", "front,other"), Peer(5, "blog", ""),
        Peer(6, "blog", "private"),
    ];

    static Ipv4 Pod(int number) => new(0x0A30_0000 + (uint)number);

    static DockerPeer Peer(int number, string @namespace, string networks) => new(Pod(number), @namespace, $"pod-{number}", networks, "");

    static ServiceName Service(string @namespace, string name, string aliases, params int[] pods) =>
        new(@namespace, name, null, "", [], [.. pods.Select(pod => new NamedHost(NamedHost.Generated(Pod(pod)), Pod(pod)))])
        {
            DnsAliases = aliases,
            StableAddress = new Ipv4(0x0A60_0100 + (uint)pods[0]),
        };

    [Theory]
    [InlineData(3, "web", "10.96.1.1")]
    [InlineData(3, "My_Web", "10.96.1.1")]
    [InlineData(3, "web.local", "10.96.1.1")]
    [InlineData(6, "web", "10.96.1.5")]
    [InlineData(3, "tasks.web", "10.48.0.1 10.48.0.2")]
    [InlineData(2, "web", "10.48.0.2 10.48.0.1")]
    [InlineData(2, "my_web.shop.svc.cluster.local", "10.48.0.2 10.48.0.1")]
    [InlineData(2, "db", "10.96.1.3")]
    [InlineData(1, "pod-3", "10.48.0.3")]
    [InlineData(5, "pod-3", "")]
    [InlineData(4, "web", "10.96.1.1")]
    [InlineData(1, "proxy.shop.svc.cluster.local", "10.96.1.4")]
    [InlineData(3, "proxy", "")]
    [InlineData(4, "hidden", "")]
    [InlineData(1, "example.org", "")]
    [InlineData(9, "web", "")]
    public void A_name_means_what_it_would_on_the_callers_networks(int caller, string name, string addresses)
    {
        var names = new DockerNames(new NameTable([.. Services]), [.. Services], [.. Peers]);
        Assert.Equal(addresses, string.Join(' ', names.Find(name, Pod(caller))?.Addresses ?? []));
    }
}
