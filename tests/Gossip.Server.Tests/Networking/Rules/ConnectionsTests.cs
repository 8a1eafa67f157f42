using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Rules;

namespace Gossip.Networking.Tests.Rules;

public class ConnectionsTests
{
    static readonly Ipv4 First = new(0x6440_0002), Second = new(0x6440_0203);

    static NetworkPlan Plan(PortProtocol protocol, Ipv4[] behind, params Ipv4[] running) => new(
        [
            new Balancer(
                "default/dns:53", protocol, [new Frontend(new Ipv4(0x0A60_0505), 53)], [.. behind.Select(pod => new Backend(pod, 5353))],
                KeepsClients: false, ShowsCaller: true),
        ],
        [], [], [.. running]);

    readonly Connections connections = new();

    string Outdated(NetworkPlan before, NetworkPlan now) =>
        string.Join("; ", connections.Outdated(before, now).Select(words => string.Join(' ', words)));

    [Fact]
    public void An_open_connection_to_a_pod_that_only_gets_no_new_ones_is_left_alone() =>
        Assert.Equal("", Outdated(Plan(PortProtocol.Tcp, [First, Second], First, Second), Plan(PortProtocol.Tcp, [Second], First, Second)));

    [Fact]
    public void Datagrams_to_an_address_for_all_ports_follow_its_pods()
    {
        static NetworkPlan Whole(params Ipv4[] behind)
        {
            var plan = Plan(PortProtocol.Tcp, behind, First, Second);
            return plan with { Balancers = [plan.Balancers[0] with { At = [new Frontend(new Ipv4(0x0A60_0505), 0)], KeepsPort = true }] };
        }
        Assert.Equal("-D -p udp --orig-dst 10.96.5.5", Outdated(Whole(), Whole(First)));
        Assert.Equal("-D -p udp --reply-src 100.64.0.2 --orig-dst 10.96.5.5", Outdated(Whole(First), Whole(Second)));
    }

    [Fact]
    public void Where_a_service_leads_still_is_not_gone_though_it_is_no_pod() =>
        Assert.Equal("", Outdated(Plan(PortProtocol.Tcp, [First]), Plan(PortProtocol.Tcp, [First, Second])));

    [Fact]
    public void Callers_of_a_pod_that_is_gone_hear_of_it() =>
        Assert.Equal(
            "-D --reply-src 100.64.0.2",
            Outdated(Plan(PortProtocol.Tcp, [First, Second], First, Second), Plan(PortProtocol.Tcp, [Second], Second)));

    [Fact]
    public void Datagrams_go_elsewhere_at_once_and_find_a_pod_that_came_late()
    {
        var (none, one) = (Plan(PortProtocol.Udp, [], First), Plan(PortProtocol.Udp, [First], First));
        Assert.Equal("-D -p udp --reply-src 100.64.0.2 --reply-port-src 5353", Outdated(one, none));
        Assert.Equal("-D -p udp --orig-dst 10.96.5.5 --orig-port-dst 53", Outdated(none, one));
    }

    [Fact]
    public void Callers_hear_of_it_also_when_the_pods_node_was_suspected_before_it_died()
    {
        var (suspected, dead) = (Plan(PortProtocol.Tcp, [Second], First, Second), Plan(PortProtocol.Tcp, [Second], Second));
        Outdated(Plan(PortProtocol.Tcp, [First, Second], First, Second), suspected);
        Assert.Equal("-D --reply-src 100.64.0.2", Outdated(suspected, dead));
        Assert.Equal("", Outdated(dead, dead));
    }
}
