using System.Net;
using System.Net.Sockets;
using Gossip.Networking.Tracking;

namespace Gossip.EndToEnd.Machines;

[SystemTest]
public sealed class KeepAliveProbeTests
{
    [Fact]
    public async Task It_tells_a_silent_caller_behind_a_firewall_from_one_that_has_vanished_and_cuts_neither()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        var client = link.Machines[0];
        var node = link.Machines[1];
        await node.RunAsync("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward");
        await node.RunAsync("nft", """
            table ip test {
              chain in { type nat hook prerouting priority -100; tcp dport 80 dnat to 10.0.2.3:8000; }
              chain out { type nat hook postrouting priority 100; masquerade; }
            }
            """);
        await client.RunAsync("nft", "table ip test { chain in { type filter hook input priority 0; ct state invalid drop; }; }");
        using var listener = await OnAsync(link.Machines[2], () => new TcpListener(IPAddress.Any, 8000));
        listener.Start();
        using var caller = await client.ConnectAsync(node.Address, 80);
        using var server = await listener.AcceptSocketAsync();

        Assert.Empty(await ProbeAsync());
        await client.RunAsync("nft", "add rule ip test in drop");
        await LocalCluster.UntilAsync("the caller is found silent", async () => (await ProbeAsync()).Length == 1);
        await client.RunAsync("nft", "delete table ip test");

        await caller.SendAsync(new byte[1]);
        Assert.Equal(1, await server.ReceiveAsync(new byte[1]).WaitAsync(TimeSpan.FromMinutes(1)));

        Task<TrackedConnection[]> ProbeAsync() => OnAsync(node, () =>
        {
            List<TrackedConnection> tracked = [];
            Conntrack.List(tracked.Add);
            Assert.True(Assert.Single(tracked).IsOpen);
            using var probe = new KeepAliveProbe();
            return probe.FindSilent([.. tracked]);
        });
    }

    static Task<T> OnAsync<T>(NetworkNamespace machine, Func<T> work) => Task.Run(() =>
    {
        using var here = File.OpenHandle("/proc/self/ns/net");
        using var there = File.OpenHandle($"/run/netns/{machine.Name}");
        Assert.Equal(0, Networking.Machine.NetworkNamespace.Enter(there));
        try
        {
            return work();
        }
        finally
        {
            Assert.Equal(0, Networking.Machine.NetworkNamespace.Enter(here));
        }
    });
}
