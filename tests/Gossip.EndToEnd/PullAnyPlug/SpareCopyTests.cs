namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>Whatever happens to a spare copy, the database's file system sees no error and stays mounted.</summary>
[SystemTest]
[Costly("ReplicatedVolumeTests, VolumeOperationTests")]
public sealed class SpareCopyTests
{
    [Fact]
    public async Task A_successor_that_ends_while_catching_up_and_a_replica_whose_disk_fails_cost_no_write()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        await using var shop = await Shop.StartAsync();
        await shop.DeployAsync();
        await using var client = await OrderClient.StartAsync(shop, [.. shop.Machines.Select(machine => machine.Address)]);
        var (owner, replica) = await shop.UntilInSyncAsync();
        var third = shop.Machines.Except([owner, replica]).Single();
        await shop.UseApiAtAsync(owner.Address);
        var mount = await MountOfAsync(owner);
        var kubectl = $"kubectl --kubeconfig {shop.PathOf("kubeconfig")} --cache-dir {shop.PathOf("kubectl")}";
        var cordon = await shop.OutsideAsync("sh", "-ec", $"{kubectl} cordon {owner.Name} 2>&1; {kubectl} uncordon {owner.Name}");
        Assert.DoesNotContain("cannot move", cordon);

        await owner.FilterAsync($"ip daddr {third.Address} tcp dport 7400-7499 limit rate over 2 mbytes/second drop");
        var draining = shop.GossipAsync("drain", replica.Name);
        await Shop.UntilAsync("the successor has a part of the data", async () =>
            await third.DaemonsAsync("chardev=replica") is [var daemon]
            && await third.RunAsync("awk '/^wchar/ { print ($2 > 4000000) }' /proc/$1/io", daemon) is ['1', ..]);
        await third.RunAsync("kill -TERM $1", await third.DaemonsAsync("chardev=replica"));
        await client.UntilCommittingAsync();
        Assert.Equal((owner, replica, true), await shop.CopiesAsync(owner));
        Assert.False(draining.IsCompleted);
        await owner.FilterAsync("accept");
        Assert.Contains($"has its replica on {third.Name}", await draining);
        Assert.Equal((owner, third), await shop.UntilInSyncAsync());

        third.FailDisk();
        await Shop.UntilAsync("the replica is dropped", async () => (await shop.CopiesAsync(owner)).Replica != third);
        await client.UntilCommittingAsync();
        await client.CheckRowsAsync();
        Assert.Equal(mount, await MountOfAsync(owner));

        // With the only copy on the node, a drain that went on would stop the database.
        await owner.FilterAsync("tcp dport 7400-7499 reject with tcp reset");
        await replica.RunAsync("kill -KILL $@ || true", await replica.DaemonsAsync("chardev=replica"));
        await Shop.UntilAsync("there is one copy", async () => !(await shop.CopiesAsync(owner)).IsInSync);
        var refused = await Assert.ThrowsAsync<Machines.CommandFailed>(() => shop.GossipAsync("drain", owner.Name));
        Assert.Contains("no pod was evicted", refused.Message);
        await client.UntilCommittingAsync();

        // As if the others were behind NAT: only the pod network leads to their ports.
        await owner.FilterAsync($"ip daddr {{ {string.Join(", ", shop.Machines.Select(one => one.Address))} }} tcp dport 7400-7499 drop");
        await Shop.UntilAsync("there are two copies again", async () => (await shop.CopiesAsync(owner)).IsInSync);
        await client.UntilCommittingAsync();
        await client.CheckRowsAsync();
    }

    /// <summary>The daemon that lives as long as the mount, and ext4's counts of errors and warnings.</summary>
    static async Task<string> MountOfAsync(Machine owner) => string.Join(' ', await owner.DaemonsAsync("chardev=front"))
        + await owner.RunAsync("cd /sys/fs/ext4/$(basename $(findmnt -no source $1/volumes/replicated/*/mount)); cat *_count", owner.Data);
}
