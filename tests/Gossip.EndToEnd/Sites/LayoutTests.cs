namespace Gossip.EndToEnd.Sites;

/// <summary>The same commands and calls over every network layout. One network is the twin that the others must match.</summary>
[SystemTest]
public sealed class LayoutTests
{
    const string Encrypted = "a-b wireguard, a-server wireguard, b-server wireguard";

    public LayoutTests() => Assert.SkipWhen(SiteCluster.Obstacle is not null, SiteCluster.Obstacle ?? "");

    [Theory]
    [InlineData(LayoutKind.OneNetwork, "a-b route, a-server route, b-server route")]
    [InlineData(LayoutKind.MappedAddresses, Encrypted)]
    [InlineData(LayoutKind.OneNat, "a-b route, a-server wireguard, b-server wireguard")]
    [InlineData(LayoutKind.TwoNats, Encrypted)]
    [InlineData(LayoutKind.SymmetricNat, "a-b relay, a-server wireguard, b-server wireguard")]
    [InlineData(LayoutKind.SmallMtu, "a-b wireguard, a-server wireguard, b-server wireguard")]
    [InlineData(LayoutKind.Vpn, "a-b vxlan, a-server vxlan, b-server vxlan")]
    [InlineData(LayoutKind.Ipv6Only, Encrypted)]
    public async Task Pods_Services_the_Ingress_logs_exec_images_and_volumes_work(LayoutKind kind, string paths)
    {
        if (kind is not LayoutKind.SymmetricNat) FullRun.Require(FullRun.Layouts);
        await using var layout = await Layout.CreateAsync(kind);
        var cluster = new SiteCluster(layout);

        await cluster.FormAsync();
        await cluster.DeployAsync();

        await cluster.UntilAllCallsWorkAsync();
        await cluster.AssertLogsAsync();
        await cluster.UntilVolumesAreReplicatedAsync();
        await LocalCluster.UntilAsync($"the paths are {paths}", async () => await cluster.PathsAsync() == paths);
        await LocalCluster.UntilAsync("no node warns", async () => await cluster.WarningsAsync() is []);
    }

    [Fact]
    public async Task A_blocked_path_is_avoided_and_reported_until_it_opens_and_a_new_address_is_followed()
    {
        await using var layout = await Layout.CreateAsync(LayoutKind.TwoNats);
        var cluster = new SiteCluster(layout);
        await layout.Uplink(2).RunAsync("nft", "add chain ip home wall { type filter hook forward priority 1; }");
        await layout.Uplink(2).RunAsync("nft", "add rule ip home wall udp sport 7371 drop");
        await cluster.FormAsync();
        await cluster.DeployAsync();

        const string Problem = "pod traffic does not pass between b and ";
        await LocalCluster.UntilAsync("all three warn", async () => await cluster.WarningsAsync() is { Count: 3 } warnings
            && warnings.Exists(warning => warning.StartsWith($"b: {Problem}", StringComparison.Ordinal)));
        foreach (var command in (string[])["gossip doctor", "gossip net check"])
        {
            var (code, output, _) = await cluster.Server.RunAsync(command);
            Assert.Equal(1, code);
            Assert.Matches("does not pass between (b and server|server and b): .*WireGuard", output);
            Assert.Contains("Open UDP port 7371 of ", output, StringComparison.Ordinal);
        }
        await cluster.Server.UntilAsync(SiteCluster.Visit("a"), "200000");
        Assert.Equal("200000\n", await cluster.Server.OkAsync($"for call in $(seq 12); do {SiteCluster.Visit("all")}; done | sort -u"));
        const string Calls = "for call in 1 2 3 4 5 6 7 8 9 10 11 12; do /bin/busybox timeout 5 /bin/busybox wget -qO /dev/null all; done";
        await cluster.Server.OkAsync($"kubectl exec web-server -- /bin/busybox sh -ec '{Calls}'");

        await layout.Uplink(2).RunAsync("nft", "flush chain ip home wall");
        await cluster.UntilAllCallsWorkAsync();
        await layout.Uplink(1).MoveAsync("192.0.2.99", isAlone: false);
        await cluster.UntilAllCallsWorkAsync();
        await LocalCluster.UntilAsync("all paths are direct", async () => await cluster.PathsAsync() == Encrypted);
        await LocalCluster.UntilAsync("no node warns", async () => await cluster.WarningsAsync() is []);

        // Of two nodes one votes, and that must be the one that all can reach.
        await layout.Machines[2].OkAsync("gossip leave --force --delete-data; test ! -e /run/gossip/wireguard.key");
        await cluster.Server.UntilAsync("gossip voters | grep '1 of 1'", "server");
    }
}
