using Gossip.Core.Ports;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Tests.Machine;

public sealed class MachineRoutesTests
{
    const string Routes = """
        [{"dst":"default","gateway":"192.0.2.254","dev":"eth0"}, {"dst":"0.0.0.0/1","dev":"tun0"},
         {"dst":"100.101.102.103","dev":"tailscale0","table":"52"},
         {"dst":"10.48.2.0/23","gateway":"192.0.2.2","dev":"eth0","protocol":"73"}, {"type":"7","dst":"10.48.4.0/23","protocol":"74"},
         {"dst":"10.48.4.2","dev":"gsp-0a300402"}, {"type":"2","dst":"10.96.0.10","dev":"gossip0","table":"255"}]
        """;

    [Fact]
    public void Default_routes_and_our_own_overlap_nothing() =>
        Assert.Empty(MachineRoutes.Overlaps(ClusterRanges.Default, MachineRoutes.Parse(Routes)));

    [Fact]
    public void A_route_in_any_table_is_reported() => Assert.StartsWith(
        "the pod range 100.64.0.0/10 overlaps this machine's route to 100.101.102.103/32 on tailscale0",
        Assert.Single(MachineRoutes.Overlaps(ClusterRanges.Legacy, MachineRoutes.Parse(Routes))), StringComparison.Ordinal);
}
