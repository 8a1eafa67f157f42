namespace Gossip.EndToEnd.Machines;

/// <summary>Machines as users have them: with two devices, with addresses in the pod range, and with addresses that change.</summary>
[SystemTest]
public sealed class HostNetworkTests
{
    [Fact]
    public async Task Pods_use_a_public_device_and_the_machine_does_not_become_a_router()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        var machine = link.Machines[0];
        await using var world = await NetworkNamespace.CreateAsync($"{machine.Name}w", "198.51.100.2");
        await machine.RunAsync("sh", "-ec", $$"""
            echo 0 | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv4/conf/*/forwarding
            ip link add public type veth peer name eth0 netns {{world.Name}}
            ip address add 198.51.100.1/24 dev public; ip link set public up
            ip -n {{world.Name}} address add 198.51.100.2/24 dev eth0; ip -n {{world.Name}} link set eth0 up
            ip -n {{world.Name}} route add default via 198.51.100.1
            nft 'table ip seen { chain out { type filter hook postrouting priority 0; ip saddr 198.51.100.2 counter; }; }'
            """);
        // As in a container, the machine's resolv.conf is a mount.
        var resolvers = Path.GetTempFileName();
        await machine.SeparateRunAsync();
        await machine.RunAsync("sh", "-ec", $"echo nameserver 127.0.0.99 >{resolvers}; mount --bind {resolvers} /etc/resolv.conf");
        await using var cluster = await MachineCluster.StartAsync(link);
        await cluster.CreateWebPodsAsync();

        foreach (var target in new[] { Link.Outside, (await cluster.ReadyPodsAsync())[0].Ip })
            await world.RunAsync("sh", "-c", $"curl -s -m 0.2 --noproxy '*' {target}; true");
        Assert.Contains("packets 0 ", await machine.RunAsync("nft", "list", "table", "ip", "seen"), StringComparison.Ordinal);

        await cluster.UntilPodCallsAsync(0, 0);
        File.Delete(resolvers);
        Assert.Equal("node-1\n", await world.Browser.GetStringAsync($"http://198.51.100.1:{WebPods.FirstNodePort}/"));
        Assert.Equal("7", (await cluster.InPodAsync(0, $"curl -s -m 5 --noproxy '*' {world.Address}; echo $?")).Trim()); // refused
    }

    [Fact]
    public async Task Machines_inside_the_pod_range_work_and_one_changes_its_address()
    {
        Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await MachineCluster.StartAsync(
            link, node => ["--docker", "none", .. node == 0 ? (string[])["--pod-range=10.0.0.0/16", "--service-range=10.7.0.0/24"] : []]);
        await cluster.CreateWebPodsAsync();
        await cluster.UntilPodCallsAsync(1, 0);
        Assert.StartsWith("nameserver 10.7.0.10", await cluster.InPodAsync(1, "cat /etc/resolv.conf"), StringComparison.Ordinal);
        var pods = await cluster.ReadyPodsAsync();
        Assert.All(pods, pod => Assert.StartsWith("10.0.", pod.Ip, StringComparison.Ordinal));
        Assert.Contains("the pod range 10.0.0.0/16 overlaps", cluster.Nodes[1].Said(), StringComparison.Ordinal);

        await link.Machines[1].MoveAsync("10.0.2.22", isAlone: false);

        await LocalCluster.UntilAsync("the other machine routes to the new address", async () =>
            (await link.Machines[0].RunAsync("ip", "route", "get", pods[1].Ip)).Contains("via 10.0.2.22 ", StringComparison.Ordinal));
        await Task.WhenAll(cluster.UntilPodCallsAsync(0, 1), cluster.UntilPodCallsAsync(1, 0));
        Assert.Empty(await cluster.NetworkProblemsAsync());
        Assert.Equal(pods, await cluster.ReadyPodsAsync());
    }
}
