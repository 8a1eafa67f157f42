using System.Net;

namespace Gossip.EndToEnd;

/// <summary>A real node on a disk that is full, and on one that is read-only.</summary>
[SystemTest]
public sealed class FullDiskTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-full-");

    public void Dispose() => folder.Delete(recursive: true);

    /// <summary>A full disk once ended the node, and its pods ran on beside those that replaced them.</summary>
    [Fact]
    public async Task A_full_disk_costs_the_node_its_pods_and_its_writes_until_there_is_room()
    {
        using var disk = SmallDisk.TryMake(folder.FullName);
        Assert.SkipWhen(disk is null, "nothing can be mounted here");
        await using var pair = await SickPair.StartAsync(folder.FullName, disk);
        var (well, sick) = (pair.Well, pair.Sick);

        disk.Fill();
        var kept = 0;
        while (await ConfigMaps.CreateAsync(sick, $"map-{kept}", letters: 100_000) is var code && code == HttpStatusCode.Created) kept++;
        await LocalCluster.UntilAsync("the other shows DiskPressure", async () =>
            await pair.ConditionAsync("DiskPressure") == "True" && await pair.ConditionAsync("Ready") == "False");
        await LocalCluster.UntilAsync("the pods are where the disk is well", async () => await pair.PodsAsync() is (4, 0));
        using (var deleted = await sick.Api.DeleteAsync($"{ConfigMaps.Path}/map-0"))
            Assert.True(kept == 0 || deleted.StatusCode == HttpStatusCode.OK, $"{deleted.StatusCode}"); // what frees room is taken

        disk.MakeRoom();
        await LocalCluster.UntilAsync("it takes writes again by itself", async () =>
            await ConfigMaps.CreateAsync(sick, "late") is HttpStatusCode.Created or HttpStatusCode.Conflict);
        await LocalCluster.UntilAsync("the pressure is over", async () => await pair.ConditionAsync("Ready") == "True");
        var all = Enumerable.Range(1, Math.Max(0, kept - 1)).Select(i => $"map-{i}").Append("late").ToList();
        await LocalCluster.UntilAsync("the other has what was kept", async () => (await ConfigMaps.NamesAsync(well)).IsSupersetOf(all));
        await sick.StopAsync();
    }

    [Fact]
    public async Task On_a_disk_that_is_read_only_a_node_does_not_start_and_says_so()
    {
        using var disk = SmallDisk.TryMake(folder.FullName);
        Assert.SkipWhen(disk is null, "nothing can be mounted here");
        var key = Path.Combine(folder.FullName, "key");
        await GossipProgram.MakeKeyAsync(key);
        var setup = new NodeSetup("a", Path.Combine(disk.Path, "a"), key, Port: 0, Join: 1, []);
        await using (var node = NodeProcess.Launch(setup))
        {
            await node.UntilReadyAsync();
            await node.StopAsync();
        }
        disk.MakeReadOnly();
        await using var again = NodeProcess.Launch(setup);
        Assert.Equal(1, await again.UntilEndedAsync());
        Assert.Contains("Read-only file system", again.Said(), StringComparison.Ordinal);
    }
}
