using System.Net;

namespace Gossip.EndToEnd;

/// <summary>A disk that hangs, and one that becomes read-only, under a running node.</summary>
[SystemTest]
public sealed class FailingDiskTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-failing-");

    public void Dispose() => folder.Delete(recursive: true);

    /// <summary>Once it was alive and bidding meanwhile, and 14 processes ran for 12.</summary>
    [Fact]
    public async Task While_its_disk_hangs_a_node_promises_nothing_and_it_comes_back_by_itself()
    {
        using var disk = SmallDisk.TryMake(folder.FullName);
        Assert.SkipWhen(disk is null, "nothing can be mounted here");
        await using var pair = await SickPair.StartAsync(folder.FullName, disk);
        Assert.Equal(HttpStatusCode.Created, await ConfigMaps.CreateAsync(pair.Sick, "before"));
        Assert.SkipUnless(disk.TryFreeze(), "no disk can be frozen here");
        Task<bool> hanging;
        try
        {
            hanging = ConfigMaps.IsAcknowledgedAsync(pair.Sick, "hanging");
            await LocalCluster.UntilAsync("the other shows that the disk is ill", async () =>
                await pair.ConditionAsync("DiskPressure") == "True" && await pair.ConditionAsync("Ready") == "False");
            Assert.False(hanging.IsCompletedSuccessfully && await hanging, "a write was acknowledged that is on no disk");

            // For the first seconds of a slow write, further writes wait behind it.
            var attempts = 0;
            await LocalCluster.UntilAsync("it rejects writes", async () =>
            {
                var write = ConfigMaps.CreateAsync(pair.Sick, $"refused-{attempts++}");
                if (await Task.WhenAny(write, Task.Delay(TimeSpan.FromSeconds(1))) != write) return false;
                Assert.Equal(HttpStatusCode.ServiceUnavailable, await write);
                return true;
            });
        }
        finally
        {
            disk.Thaw();
        }
        await LocalCluster.UntilAsync("it is well again by itself", async () => await pair.ConditionAsync("Ready") == "True");
        Assert.Equal(HttpStatusCode.Created, await ConfigMaps.CreateAsync(pair.Sick, "after"));
        var kept = await hanging ? (string[])["before", "hanging", "after"] : ["before", "after"];
        await LocalCluster.UntilAsync("what was acknowledged is on both", async () =>
            (await ConfigMaps.NamesAsync(pair.Well)).IsSupersetOf(kept) && (await ConfigMaps.NamesAsync(pair.Sick)).IsSupersetOf(kept));
        await LocalCluster.UntilAsync("each pod runs once", async () => await pair.PodsAsync() is var (well, sick) && well + sick == 4);
    }

    [Fact]
    public async Task When_its_disk_becomes_read_only_a_node_hands_over_its_pods_and_ends_with_the_reason()
    {
        using var disk = SmallDisk.TryMake(folder.FullName);
        Assert.SkipWhen(disk is null, "nothing can be mounted here");
        await using var pair = await SickPair.StartAsync(folder.FullName, disk);
        Assert.SkipUnless(disk.TryFail(), "no disk can be made to fail here");
        Assert.False(await ConfigMaps.IsAcknowledgedAsync(pair.Sick, "lost"));
        await LocalCluster.UntilAsync("the pods are where the disk is well", async () => await pair.PodsAsync() is (4, 0));
        Assert.Equal(1, await pair.Sick.UntilEndedAsync());
        // By the kernel's word: an input/output error for what was under way, a read-only file system after it.
        Assert.Contains(
            $"the data directory {Path.Combine(disk.Path, "sick")} cannot be used: ", pair.Sick.Said(), StringComparison.Ordinal);
    }
}
