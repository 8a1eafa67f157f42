using Gossip.Core.Links;
using Gossip.Core.Primitives;
using Gossip.Node.Transport.Fallback;

namespace Gossip.Node.Tests.Transport;

public sealed class CarriersTests
{
    static readonly NodeAddress Peer = NodeAddress.V4(0x0A00_0001, 7373), Other = NodeAddress.V4(0x0A00_0002, 7373);
    static readonly Carrier Udp = new(ByUdp: true, ByTcp: false), Tcp = new(ByUdp: false, ByTcp: true), Both = new(true, true);

    readonly Carriers carriers = new();

    [Fact]
    public void Where_UDP_works_nothing_goes_by_TCP()
    {
        for (var now = 0; now < 60_000; now += 10_000)
        {
            Assert.Equal(Udp, carriers.Choose(Peer, ProbeRole.Request, now));
            carriers.OnUdp(Peer, now + 1);
            Assert.Equal(Udp, carriers.Choose(Other, ProbeRole.None, now + 2)); // Rumours get no response.
        }
    }

    [Fact]
    public void Only_probes_are_repeated_for_a_peer_that_is_slow()
    {
        carriers.OnUdp(Peer, 0);
        carriers.Choose(Peer, ProbeRole.Request, 0);

        Assert.Equal(Udp, carriers.Choose(Peer, ProbeRole.Request, Carriers.ResponseMs - 1));
        Assert.Equal(Both, carriers.Choose(Peer, ProbeRole.Request, Carriers.ResponseMs));
        Assert.Equal(Udp, carriers.Choose(Peer, ProbeRole.None, Carriers.ResponseMs));
    }

    [Fact]
    public void A_node_without_UDP_finds_out_with_its_second_request_and_then_reaches_new_peers_at_once()
    {
        carriers.Choose(Peer, ProbeRole.Request, 0);
        Assert.Equal(Both, carriers.Choose(Peer, ProbeRole.Request, Carriers.FirstResponseMs));

        carriers.OnTcp(Peer, 200);

        Assert.Equal(Tcp, carriers.Choose(Peer, ProbeRole.None, 201) with { Echo = null });
        Assert.Equal(Both, carriers.Choose(Other, ProbeRole.None, 201));
    }

    [Fact]
    public void A_peer_that_is_heard_but_does_not_hear_gets_its_responses_by_TCP_and_then_everything()
    {
        carriers.OnUdp(Peer, 0);
        carriers.OnTcp(Peer, 1);
        Assert.Equal(Both, carriers.Choose(Peer, ProbeRole.Response, 2));

        carriers.OnTcp(Peer, Carriers.FreshMs);
        carriers.OnUdp(Peer, Carriers.FreshMs);

        Assert.True(carriers.UsesTcp(Peer));
    }

    [Fact]
    public void An_echo_brings_a_peer_back_to_UDP_even_from_another_address()
    {
        carriers.OnTcp(Peer, 0);
        var token = carriers.Choose(Peer, ProbeRole.None, 0).Echo!.Value;
        Assert.Equal(Tcp, carriers.Choose(Peer, ProbeRole.None, Carriers.EchoIntervalMs - 1));
        Assert.Equal(token, carriers.Choose(Peer, ProbeRole.None, Carriers.EchoIntervalMs).Echo);

        carriers.OnEcho(Other, token, 6000);
        carriers.OnTcp(Peer, 6001); // It was on its way.
        carriers.Choose(Peer, ProbeRole.Request, 7000);
        carriers.OnUdp(Other, 7001);

        Assert.Equal(Udp, carriers.Choose(Peer, ProbeRole.Request, 9000));
    }

    [Fact]
    public void UDP_is_tried_again_when_TCP_gets_no_response()
    {
        carriers.OnTcp(Peer, 0);
        carriers.Choose(Peer, ProbeRole.Request, 0);

        Assert.Equal(Both, carriers.Choose(Peer, ProbeRole.None, Carriers.ResponseMs));
    }

    [Fact]
    public void A_closed_UDP_port_suggests_a_death_only_while_UDP_is_known_to_work()
    {
        carriers.Choose(Peer, ProbeRole.Request, 0);
        Assert.False(carriers.OnUdpRefused(Peer));
        Assert.True(carriers.NeedsTcp(Peer));

        carriers.OnUdp(Peer, 1);
        Assert.False(carriers.NeedsTcp(Peer));
        Assert.True(carriers.OnUdpRefused(Peer));

        carriers.OnTcp(Peer, 1 + Carriers.FreshMs);
        Assert.False(carriers.OnUdpRefused(Peer));
    }
}
