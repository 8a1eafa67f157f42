using Gossip.Volumes.Backups;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Backups;

[SystemTest]
public sealed class FreezerTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-freeze-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_failed_copy_thaws_and_a_thaw_by_somebody_else_fails_the_copy()
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && Freezer.IsPossible && File.Exists("/dev/loop-control"), "needs root and loop devices");
        var store = new VolumeStore(folder.FullName);
        using var volume = store.Mount(Path.Combine(folder.FullName, "image"), 0);

        await Assert.ThrowsAsync<InvalidDataException>(
            () => Freezer.WhileFrozenAsync([volume.Mount!], _ => throw new InvalidDataException(), default));
        // Freezing fails if it is frozen still.
        var thawed = await Assert.ThrowsAsync<VolumeException>(
            () => Freezer.WhileFrozenAsync([volume.Mount!], token => Task.Run(() => Freezer.ThawLeftovers(store), token), default));

        Assert.Contains("unfreeze failed", thawed.Message);
    }
}
