namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>PostgreSQL on a replicated volume, with a client that knows only the floating address.</summary>
[SystemTest]
[Costly("ReplicatedVolumeTests, VolumeOperationTests")]
public sealed class HandoverTests
{
    const string Floating = "10.0.2.150";

    [Fact]
    public async Task A_cut_off_holder_yields_the_address_and_a_machine_that_shuts_down_hands_everything_over()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        await using var shop = await Shop.StartAsync();
        await shop.GossipAsync("address", "add", Floating);
        await shop.DeployAsync();
        await using var client = await OrderClient.StartAsync(shop, Floating);
        var (owner, replica) = await shop.UntilInSyncAsync();
        var third = shop.Machines.Single(machine => machine != owner && machine != replica);

        await GiveAddressToAsync(shop, third);
        await third.FilterAsync($"ip daddr {{ {owner.Address}, {replica.Address} }} drop");
        await Shop.UntilAsync("the cut-off machine has yielded", async () => await HoldersAsync(shop) is [var one] && one != third);
        await client.UntilCommittingAsync();
        Assert.DoesNotContain(third, await HoldersAsync(shop));
        await third.FilterAsync("accept");
        await shop.UntilAllAreReadyAsync();

        (owner, replica) = await shop.UntilInSyncAsync();
        await owner.StopNodeAsync("PWR");
        Assert.Empty(await owner.DaemonsAsync(""));
        Assert.DoesNotContain(owner, await HoldersAsync(shop));
        Assert.Equal(replica, (await shop.CopiesAsync(replica)).Owner);
        await owner.PowerOffAsync();
        await client.UntilCommittingAsync();
        await client.CheckRowsAsync();
        await shop.UseApiAtAsync(replica.Address);
        Assert.Contains("database system was shut down at", await shop.GossipAsync("logs", "-n", "shop", "db"));

        await owner.PowerOnAsync();
        await shop.UntilAllAreReadyAsync();
    }

    /// <summary>A node that restarts passes the address on. A cordon would move the volume too.</summary>
    static Task GiveAddressToAsync(Shop shop, Machine machine) => Shop.UntilAsync($"{machine.Name} holds the address", async () =>
    {
        if (await HoldersAsync(shop) is not [var holder]) return false;
        if (holder == machine) return true;
        Machine[] others = [.. shop.Machines.Where(one => one != machine)];
        await Task.WhenAll(others.Select(other => other.StopNodeAsync("TERM")));
        await Task.WhenAll(others.Select(other => other.StartNodeAsync()));
        await shop.UntilAllAreReadyAsync();
        return false;
    });

    static async Task<Machine[]> HoldersAsync(Shop shop)
    {
        List<Machine> holders = [];
        foreach (var machine in shop.Machines.Where(one => one.IsOn))
            if ((await machine.RunAsync("ip -4 address")).Contains($" {Floating}/", StringComparison.Ordinal)) holders.Add(machine);
        return [.. holders];
    }
}
