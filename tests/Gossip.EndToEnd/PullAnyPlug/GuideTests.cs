using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>What docs/guides/volumes.md#pull-any-plug promises.</summary>
[SystemTest]
[Costly("ReplicatedVolumeTests, VolumeOperationTests")]
public sealed class GuideTests
{
    const string Address = "10.0.2.200";

    public GuideTests() => Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");

    [Fact]
    public async Task A_client_at_one_address_keeps_committing_while_each_machine_is_unplugged_in_turn()
    {
        await using var shop = await Shop.StartAsync();
        await shop.GossipAsync("address", "add", Address);
        await shop.DeployAsync();
        await shop.UseApiAtAsync(Address);
        await using var client = await OrderClient.StartAsync(shop, Address);

        var (first, _) = await shop.UntilInSyncAsync();
        await Shop.UntilAsync("the list says that any plug may be pulled", async () =>
            (await shop.GossipAsync("volume", "list")).Contains("any node"));
        foreach (var machine in shop.Machines.OrderByDescending(machine => machine == first))
        {
            await client.UntilCommittingAsync();
            await machine.PowerOffAsync();
            await client.UntilCommittingAsync();
            await client.CheckRowsAsync();

            // The two that are left have a copy each, and the API answers at the same address.
            await Shop.UntilAsync("the volume is replicated again", async () =>
                await shop.GossipAsync("volume", "list") is var list && list.Contains("Bound") && !list.Contains($" {machine.Name} "));
            await machine.PowerOnAsync();
            await shop.UntilAllAreReadyAsync();
        }
        await client.CheckRowsAsync();
    }

    [Fact]
    public async Task A_local_volume_becomes_replicated_and_then_moves_grows_and_is_promoted_only_on_request()
    {
        await using var shop = await Shop.StartAsync();
        await shop.DeployAsync("{}");
        await using var client = await OrderClient.StartAsync(shop, [.. shop.Machines.Select(machine => machine.Address)]);
        await client.UntilCommittingAsync();

        await shop.DeployAsync("{driver: replicated, driver_opts: {size: 200m}}");
        var (first, replica) = await shop.UntilInSyncAsync();
        var third = shop.Machines.Except([first, replica]).Single();
        await shop.GossipAsync("volume", "move", Shop.Claim, third.Name);
        Assert.Equal(third, (await shop.UntilInSyncAsync()).Owner);

        await shop.DeployAsync("{driver: replicated, driver_opts: {size: 300m}}");
        await Shop.UntilAsync("two copies have the new size, and there is no third", () => Task.FromResult(
            shop.Machines.SelectMany(ImagesOn).Select(image => image.Length).ToArray() is [300 << 20, 300 << 20]));
        (var owner, replica) = await shop.UntilInSyncAsync();
        await client.UntilCommittingAsync();
        await client.CheckRowsAsync();

        // The owner goes on alone, since no new copy can connect, and then it is lost.
        await owner.FilterAsync("tcp dport 7400-7499 reject");
        await replica.PowerOffAsync();
        await client.UntilCommittingAsync();
        await owner.PowerOffAsync();
        await replica.PowerOnAsync();
        await shop.UseApiAtAsync(replica.Address);
        await Shop.UntilAsync("the claim names the remedy", async () =>
            (await shop.GetAsync(replica, "api/v1/namespaces/shop/persistentvolumeclaims")).ToJsonString()
                .Contains("gossip volume promote"));
        await Assert.ThrowsAsync<CommandFailed>(() => shop.GossipAsync("volume", "promote", Shop.Claim, replica.Name));
        Assert.Equal(owner, (await shop.CopiesAsync(replica)).Owner);
        await Shop.UntilAsync("the older copy is promoted", async () =>
            (await shop.GossipAsync(
                "volume", "promote", Shop.Claim, replica.Name, "--accept-loss", "--namespace", "shop", "--json",
                "--server", $"https://{replica.Address}:6443")).Contains(replica.Name));
        await client.UntilCommittingAsync();

        await shop.GossipAsync("delete", "--volumes", "-f", shop.PathOf("compose.yaml"));
        foreach (var machine in shop.Machines.Where(machine => machine.IsOn))
            await Shop.UntilAsync("no daemon is left", async () => (await machine.DaemonsAsync("")).Length == 0);
    }

    static FileInfo[] ImagesOn(Machine machine) =>
        new DirectoryInfo(machine.PathOf($"{machine.Data}/claims/shop")) is { Exists: true } claims ? claims.GetFiles("*+ext4") : [];
}
