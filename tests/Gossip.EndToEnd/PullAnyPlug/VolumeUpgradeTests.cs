namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>A volume that the last release made and mounted, while its nodes are upgraded one by one.</summary>
[SystemTest]
[Costly("RollingUpgradeTests, ReplicatedVolumeTests")]
public sealed class VolumeUpgradeTests
{
    [Fact]
    public async Task The_daemons_survive_and_the_volume_moves_between_releases()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        await using var shop = await Shop.StartAsync(Path.Combine(await Releases.DirectoryAsync(Releases.Latest), "gossip"));
        await shop.DeployAsync();
        await using var client = await OrderClient.StartAsync(shop, [.. shop.Machines.Select(machine => machine.Address)]);
        var (first, second) = await shop.UntilInSyncAsync();
        var third = shop.Machines.Except([first, second]).Single();

        var daemons = await first.DaemonsAsync("");
        await UpgradeAsync(first);
        Assert.Equal(daemons, await first.DaemonsAsync(""));

        await MoveAsync(second);
        await MoveAsync(first);

        // The replica's daemon is still the old release's when it takes a writer for three copies.
        await UpgradeAsync(second);
        await UpgradeAsync(third);
        var (_, replica) = await shop.UntilInSyncAsync();
        await shop.GossipAsync("drain", replica.Name);
        Assert.Contains("will replace", await File.ReadAllTextAsync(first.Log));
        await client.UntilCommittingAsync();
        await client.CheckRowsAsync();

        async Task UpgradeAsync(Machine machine)
        {
            await machine.StopNodeAsync("TERM");
            machine.Executable = GossipProgram.Executable;
            await machine.StartNodeAsync();
            await shop.UntilAllAreReadyAsync();
            await client.UntilCommittingAsync();
        }

        async Task MoveAsync(Machine target)
        {
            await shop.GossipAsync("volume", "move", Shop.Claim, target.Name);
            await client.UntilCommittingAsync();
            Assert.Equal(target, (await shop.UntilInSyncAsync()).Owner);
        }
    }
}
