using System.Net;
using Gossip.Volumes.Replication;

namespace Gossip.Volumes.Tests.Replication;

/// <summary>What <c>gossip leave</c> does with a replicated volume that is still mounted.</summary>
[SystemTest]
public sealed class TeardownTests : IAsyncDisposable
{
    readonly Shell shell = new();

    [Fact]
    public async Task The_kept_image_has_the_writes_that_were_not_synced()
    {
        using var owner = Create("owner");
        await owner.MountAsync(shell["owner.img"], null);
        shell.Run($"echo saved >{owner.Mount.Files}/last");

        Assert.True(await ReplicationFeature.RemoveAllAsync(shell["owner"]));

        Assert.Equal("saved\n", shell.Run("/sbin/debugfs -R 'cat files/last' owner.img 2>/dev/null"));
    }

    [Fact]
    public async Task A_lost_replica_is_reported_and_does_not_hold_it_up()
    {
        using var owner = Create("owner");
        using var replica = Create("replica");
        Assert.Equal(ErrorTrap.IsSupported(), await replica.ServeAsync(shell["replica.img"], session: 1, IPAddress.Loopback));
        await owner.MountAsync(shell["owner.img"], replica.Endpoint);
        shell.Run($"echo saved >{owner.Mount.Files}/last");
        await replica.StopServingAsync();

        Assert.False(await ReplicationFeature.RemoveAllAsync(shell["owner"]));

        Assert.False(Directory.Exists(owner.Directory));
    }

    public async ValueTask DisposeAsync()
    {
        await ReplicationFeature.RemoveAllAsync(shell["owner"]);
        await ReplicationFeature.RemoveAllAsync(shell["replica"]);
        shell.Dispose();
    }

    DataPath Create(string node)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && ReplicaPrograms.Missing() is [], "needs root and scripts/install-test-tools");
        shell.Run($"/sbin/mkfs.ext4 -q -b 4096 {node}.img 16M");
        return new DataPath(shell[$"{node}/volumes/replicated/claim"]);
    }
}
