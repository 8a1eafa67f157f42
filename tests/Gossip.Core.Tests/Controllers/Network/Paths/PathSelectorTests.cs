#nullable disable

using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Network;

public sealed class PathSelectorTests
{
    readonly PathWorld world = new();

    [Theory]
    [InlineData("10.0.0.2", "Route"), InlineData("10.0.1.2", "Vxlan")]
    public void One_network_keeps_its_path_publishes_once_and_is_nearly_silent(string address, string kind)
    {
        var (a, b) = (world.Add("a", "10.0.0.1"), world.Add("b", address));
        world.Run(5);
        var before = a.ProbeBytes;

        world.Run(240, each: () => Assert.Equal((kind, ""), ($"{a.RouteTo(b).Kind}", a.RouteTo(b).Key)));

        Assert.True(world.Works(a, b));
        Assert.Equal(1, a.Writes);
        Assert.InRange((a.ProbeBytes - before) / 240, 10, 20);
    }

    [Fact]
    public void A_home_and_a_public_server_never_use_plain_text()
    {
        var (server, home) = (world.Add("server", "203.0.113.5"), world.Add("home", "192.168.1.2", nat: "198.51.100.1"));

        world.Run(5, each: () => Assert.DoesNotContain(server.Routes.Concat(home.Routes), route => route.Kind < PathKind.WireGuard));

        Assert.True(world.Works(server, home));
        Assert.Equal("198.51.100.1:7371", server.Published.PathTo("home").Endpoint);
        Assert.False(server.RouteTo(home).NeedsVxlan);
    }

    [Theory]
    [InlineData("192.168.2.2", false, "WireGuard"), InlineData("192.168.1.3", false, "WireGuard")]
    [InlineData("192.168.1.2", false, "WireGuard"), InlineData("192.168.1.2", true, "Relay")]
    public void Two_homes_connect_directly_if_their_NATs_allow_it_and_else_through_a_member(string address, bool isSymmetric, string kind)
    {
        var (_, a, b) = TwoHomes(address, isSymmetric);

        world.Run(60, inUse: true, each: () => Assert.True(world.Works(a, b)));

        Assert.Equal([kind, kind], [$"{a.RouteTo(b).Kind}", $"{b.RouteTo(a).Kind}"]);
        Assert.All(a.Published.Paths, path => Assert.Equal("", path.Problem));
    }

    [Fact]
    public void A_new_public_address_is_bridged_by_the_relay_until_the_direct_path_is_back()
    {
        var (_, a, b) = TwoHomes("192.168.2.2", isSymmetric: false);
        a.Nat = "198.51.100.99";

        world.Run(10, inUse: true);
        Assert.True(world.Works(a, b));

        world.Run(20, inUse: true);
        Assert.Equal((PathKind.WireGuard, "198.51.100.99:7371"), (b.RouteTo(a).Kind, b.Published.PathTo("a").Endpoint));
    }

    [Fact]
    public void A_relay_outlasts_a_restart_of_its_node_and_another_takes_over_when_it_dies()
    {
        var second = world.Add("second", "203.0.114.5");
        var (server, a, b) = TwoHomes("192.168.2.2", isSymmetric: true);
        var relay = a.RouteTo(b).Relay == "second" ? second : server;

        Become(relay, MemberState.Away);
        world.Run(20, inUse: true, each: () => Assert.True(world.Works(a, b)));
        Become(relay, MemberState.Dead);
        world.Run(2);

        Assert.True(world.Works(a, b));
        Assert.NotEqual(relay.Name, a.RouteTo(b).Relay);
    }

    [Fact]
    public void A_restart_keeps_every_path()
    {
        var (server, a, b) = TwoHomes("192.168.1.3", isSymmetric: true);

        a.Selector = new PathSelector();
        world.Refresh();

        world.Run(20, inUse: true, each: () => Assert.True(world.Works(a, b) && world.Works(a, server)));
    }

    [Fact]
    public void A_node_that_hangs_changes_no_path()
    {
        var (_, a, _) = TwoHomes("192.168.2.2", isSymmetric: false);
        var neighbour = world.Add("neighbour", "192.168.1.9", a.Nat);
        world.Run(20);

        neighbour.IsPaused = true;
        world.Run(20, inUse: true, each: () => Assert.Equal(PathKind.Route, a.RouteTo(neighbour).Kind));
        neighbour.IsPaused = false;
        world.Run(10, inUse: true, each: () => Assert.Equal(PathKind.Route, a.RouteTo(neighbour).Kind));

        Assert.Null(a.Published.PathTo("neighbour"));
    }

    [Fact]
    public void A_machine_that_is_switched_off_is_no_problem_of_its_path()
    {
        var (a, b) = (world.Add("a", "10.0.0.1"), world.Add("b", "10.0.0.2"));
        world.Run(5);

        b.IsPaused = true;
        world.Run(8, inUse: true);
        Become(b, MemberState.Suspect);

        world.Run(20, each: () => Assert.Empty(NetworkReport.PathProblems(world.ViewOf(a))));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Nothing_is_sent_in_plain_text_to_an_address_across_NAT_where_a_stranger_may_be(bool hasWireGuard)
    {
        world.HintsAtNat = (_, _) => true;
        var server = world.Add("server", "203.0.113.5");
        var (a, b) = (world.Add("a", "192.168.1.2", nat: "198.51.100.1"), world.Add("b", "192.168.1.3", nat: "198.51.100.2"));
        b.IsSymmetric = true;
        server.HasWireGuard = a.HasWireGuard = hasWireGuard;

        world.Run(60, inUse: true, each: () => Assert.DoesNotContain(
            server.Routes.Concat(a.Routes), route => route.Kind < PathKind.WireGuard || route.TestsRoute || route.NeedsVxlan));

        Assert.Equal(hasWireGuard, world.Works(a, b));
    }

    [Fact]
    public void An_encrypted_path_is_reported_instead_of_sent_in_plain_text_when_one_end_loses_WireGuard()
    {
        var (a, b) = (world.Add("a", "203.0.113.5"), world.Add("b", "198.51.100.7"));
        world.Run(5);

        b.HasWireGuard = false;
        world.Refresh();
        world.Run(30, each: () => Assert.DoesNotContain(a.Routes.Concat(b.Routes), route => route.Kind == PathKind.Vxlan));

        Assert.StartsWith("Install wireguard-tools on b", a.Published.PathTo("b").Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_cannot_respond_to_probes_keeps_its_pods_in_use()
    {
        var a = world.Add("a", "10.0.0.1");
        world.Add("b", "10.0.0.2").IsPortTaken = true;

        world.Run(30, inUse: true, each: () => Assert.False(new PodReach(world.ViewOf(a)).IsDown("b")));
    }

    [Fact]
    public void Gossip_that_takes_a_detour_does_not_end_a_path_that_works()
    {
        var (a, b) = (world.Add("a", "10.0.0.1"), world.Add("b", "10.0.0.2"));
        world.Run(5);

        world.HintsAtNat = (_, _) => true;
        world.Refresh();

        world.Run(20, inUse: true, each: () => Assert.Equal(PathKind.Route, a.RouteTo(b).Kind));
    }

    [Fact]
    public void A_link_that_drops_pod_addresses_is_tunnelled_until_it_passes_them_again()
    {
        var (a, b) = (world.Add("a", "10.0.0.1"), world.Add("b", "10.0.0.2"));
        world.Run(5);

        world.Allows = (kind, _, _) => kind == PathKind.Route ? 0 : 1500;
        world.Run(10, inUse: true);
        Assert.Equal((true, PathKind.Vxlan), (world.Works(a, b), a.RouteTo(b).Kind));

        world.Allows = (_, _, _) => 1500;
        world.Run(16, each: () => Assert.True(world.Works(a, b)));
        Assert.Equal(PathKind.Route, a.RouteTo(b).Kind);
        Assert.Empty(a.Published.Paths);
    }

    [Theory]
    [InlineData("10.0.0.2", 1300, 1280), InlineData("10.0.1.2", 1400, 1320), InlineData("203.0.113.5", 1280, 1220)]
    public void A_path_that_drops_large_packets_gets_a_lower_MTU_until_they_pass(string address, int allowed, int mtu)
    {
        world.Allows = (_, _, _) => allowed;
        var (a, b) = (world.Add("a", "10.0.0.1"), world.Add("b", address));

        world.Run(5);
        Assert.Equal((true, mtu), (world.Works(a, b), a.RouteTo(b).Mtu));

        world.Allows = (_, _, _) => 1500;
        world.Run(16);
        Assert.InRange(a.RouteTo(b).Mtu, 1440, 1500);
    }

    [Theory]
    [InlineData(true, "Open UDP port 7371 of server or home"), InlineData(false, "Install wireguard-tools on home")]
    public void A_path_that_cannot_work_is_avoided_and_reported_with_its_remedy(bool hasWireGuard, string remedy)
    {
        world.Allows = (_, _, _) => hasWireGuard ? 0 : 1500;
        var (server, home) = (world.Add("server", "203.0.113.5"), world.Add("home", "192.168.1.2", nat: "198.51.100.1"));
        home.HasWireGuard = hasWireGuard;

        world.Run(10);

        Assert.True(new PodReach(world.ViewOf(server)).IsDown("home"));
        var (node, path) = NetworkReport.PathProblems(world.ViewOf(home)).Last();
        Assert.Equal("server", node);
        Assert.StartsWith("pod traffic does not pass between server and home: ", path.Problem, StringComparison.Ordinal);
        Assert.StartsWith(remedy, path.Remedy, StringComparison.Ordinal);

        (world.Allows, home.HasWireGuard) = ((_, _, _) => 1500, true);
        world.Refresh();
        world.Run(6);
        Assert.True(world.Works(server, home));
        Assert.Empty(NetworkReport.PathProblems(world.ViewOf(home)));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Upgraded_public_servers_keep_VXLAN_until_WireGuard_works_and_say_so_if_it_does_not(bool isOpen)
    {
        world.Allows = (kind, _, _) => kind == PathKind.WireGuard && !isOpen ? 0 : 1500;
        var (a, b) = (world.Add("a", "203.0.113.5"), world.Add("b", "198.51.100.7"));
        a.HasVxlanRoutes = b.HasVxlanRoutes = true;
        world.Refresh();
        world.Run(40, each: () =>
        {
            Assert.True(world.Works(a, b));
            if (isOpen) Assert.Equal("", a.Published.PathTo("b")?.Problem ?? "");
        });

        Assert.Equal(isOpen ? PathKind.WireGuard : PathKind.Vxlan, a.RouteTo(b).Kind);
        Assert.Equal(!isOpen, a.Published.PathTo("b").Problem.Contains("unencrypted", StringComparison.Ordinal));
    }

    [Theory, InlineData("203.0.113.6"), InlineData("198.51.100.7")]
    public void Public_servers_have_WireGuard_or_no_path_even_on_one_link(string address)
    {
        var (a, b) = (world.Add("a", "203.0.113.5"), world.Add("b", address));
        void AssertNoPlainText() => Assert.DoesNotContain(
            a.Routes.Concat(b.Routes), route => route.Kind < PathKind.WireGuard || route.TestsRoute || route.NeedsVxlan);

        b.HasWireGuard = false;
        world.Run(20, inUse: true, each: AssertNoPlainText);
        Assert.StartsWith("Install wireguard-tools on b", a.Published.PathTo("b").Remedy, StringComparison.Ordinal);

        b.HasWireGuard = true;
        world.Allows = (kind, _, _) => kind == PathKind.WireGuard ? 0 : 1500;
        world.Refresh();
        world.Run(30, inUse: true, each: AssertNoPlainText);
        Assert.True(a.Published.PathTo("b").IsDown);

        world.Allows = (_, _, _) => 1500;
        world.Run(10, inUse: true, each: AssertNoPlainText);
        Assert.True(world.Works(a, b));
        Assert.Equal(b.Range.First, new PodReach(world.ViewOf(a)).TunnelledAddressOf("b"));
    }

    [Theory, InlineData("203.0.113.6"), InlineData("198.51.100.7")]
    public void An_upgraded_pair_is_reported_and_outlasts_reboots_but_a_new_server_gets_no_plain_text(string address)
    {
        var (a, b) = (world.Add("a", "203.0.113.5"), world.Add("b", address));
        foreach (var machine in (PathMachine[])[a, b])
        {
            machine.HasWireGuard = false;
            machine.Published = new NetworkStatus(machine.Name) { HasResponder = true, IsFromEarlierRelease = true };
        }
        world.Run(5);
        var added = world.Add("added", "203.0.113.9");
        a.Selector = new PathSelector();

        world.Run(20, inUse: true, each: () => Assert.True(world.Works(a, b)));
        Assert.Contains("unencrypted", a.Published.PathTo("b").Problem, StringComparison.Ordinal);
        Assert.Null(a.RouteTo(added).Kind);

        a.HasWireGuard = b.HasWireGuard = true;
        world.Refresh();
        world.Run(20, inUse: true);
        Assert.Equal((true, PathKind.WireGuard), (world.Works(a, b), a.RouteTo(b).Kind));
        Assert.Empty(a.Published.PlainPeers);
    }

    [Fact]
    public void An_upgraded_pair_goes_on_calling_host_network_pods_at_the_servers_address_but_other_peers_use_the_tunnel()
    {
        var (a, b) = (world.Add("a", "203.0.113.5"), world.Add("b", "198.51.100.7"));
        var home = world.Add("home", "192.168.1.2", nat: "198.51.100.1");
        Ipv4? Tunnelled(PathMachine from, PathMachine to) => new PodReach(world.ViewOf(from)).TunnelledAddressOf(to.Name);
        void AssertKept() => Assert.Equal((null, null), (Tunnelled(a, b), Tunnelled(b, a)));
        world.Run(15);
        foreach (var machine in (PathMachine[])[a, b, home])
        {
            machine.Published = machine.Published with { IsFromEarlierRelease = true };
            machine.Selector = new PathSelector();
        }
        AssertKept();
        world.Refresh();
        world.Run(5, each: AssertKept);

        var added = world.Add("added", "203.0.113.9");
        Become(b, MemberState.Dead);
        world.Run(5);
        a.Selector = new PathSelector();
        Become(b, MemberState.Alive);
        world.Run(20, inUse: true, each: AssertKept);

        Assert.Equal((true, PathKind.WireGuard), (world.Works(a, b), a.RouteTo(b).Kind));
        Assert.Equal("b", Assert.Single(a.Published.EarlierPeers));
        Assert.Equal((added.Range.First, a.Range.First), (Tunnelled(a, added), Tunnelled(added, a)));
        Assert.Equal((home.Range.First, a.Range.First), (Tunnelled(a, home), Tunnelled(home, a)));
    }

    [Fact]
    public void Blocking_WireGuard_does_not_turn_an_encrypted_path_into_plain_text_even_after_an_absence()
    {
        var (a, b) = (world.Add("a", "203.0.113.5"), world.Add("b", "198.51.100.7"));
        world.Run(5);
        Become(b, MemberState.Dead);
        world.Run(5);

        world.Allows = (kind, _, _) => kind == PathKind.WireGuard ? 0 : 1500;
        b.Selector = new PathSelector();
        b.Published = null;
        Become(b, MemberState.Alive);
        world.Run(60, inUse: true, each: () => Assert.NotEqual(PathKind.Vxlan, a.RouteTo(b)?.Kind));

        Assert.True(a.Published.PathTo("b").IsDown);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_machine_calls_from_its_pod_range_only_if_responses_to_its_own_address_are_dropped(bool areDropped)
    {
        world.DropsMachineResponses = areDropped;
        var (a, b) = (world.Add("a", "10.0.0.1"), world.Add("b", "10.0.1.1"));

        world.Run(30, inUse: true);

        Assert.Equal(areDropped, a.Published.UsesPodAddress);
        Assert.Equal(areDropped ? [a.Range.First] : [], TunnelledMachine.Of(world.ViewOf(b)).Take(1).Select(one => one.PodAddress));
    }

    [Theory]
    [InlineData(1, 0.05, 0), InlineData(2, 0.05, 100), InlineData(3, 0, 1500)]
    public void Loss_and_delay_raise_no_alarm_and_leave_the_path_as_it_is(int seed, double loss, int roundTrip)
    {
        var lossy = new PathWorld(seed) { Loss = loss, RoundTripMs = roundTrip };
        var (a, b) = (lossy.Add("a", "10.0.0.1"), lossy.Add("b", "10.0.0.2"));
        lossy.Run(10);

        lossy.Run(300, inUse: true, each: () => Assert.Empty(a.Published.Paths));

        Assert.True(lossy.Works(a, b));
    }

    (PathMachine Server, PathMachine A, PathMachine B) TwoHomes(string address, bool isSymmetric)
    {
        var server = world.Add("server", "203.0.113.5");
        var (a, b) = (world.Add("a", "192.168.1.2", nat: "198.51.100.1"), world.Add("b", address, nat: "198.51.100.2"));
        b.IsSymmetric = isSymmetric;
        world.Run(15);
        Assert.True(world.Works(a, b));
        return (server, a, b);
    }

    void Become(PathMachine machine, MemberState state)
    {
        machine.State = state;
        world.Refresh();
    }
}
