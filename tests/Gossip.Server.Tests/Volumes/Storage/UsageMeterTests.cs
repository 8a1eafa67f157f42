using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Storage;

public sealed class UsageMeterTests : IDisposable
{
    readonly Shell shell = new();

    public void Dispose() => shell.Dispose();

    [Theory]
    [InlineData(64, 64, 64)]
    [InlineData(129, 129, 129)] // mkfs leaves the last MiB out
    [InlineData(64, 2048, 64)] // an interrupted expansion has only lengthened the file
    public void The_size_is_the_file_system_s(int made, int length, long expected)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/sbin/mkfs.ext4"), "needs mkfs.ext4");
        shell.Run($"mkdir files; head -c 8M /dev/urandom >files/rows; /sbin/mkfs.ext4 -q -b 4096 -d files image {made}M");
        shell.Run($"truncate -s {length}M image");

        var usage = UsageMeter.Measure(shell["image"], mount: null)!;

        Assert.Equal(expected << 20, usage.Size);
        Assert.InRange(usage.Used >> 20, 8, 16);
        Assert.Null(UsageMeter.Measure(shell["image"], mount: shell["files"]));
        Assert.Null(UsageMeter.Measure(shell["files/rows"], mount: null));

        shell.Run("/sbin/debugfs -w -R 'ssv state 3' image 2>&1");
        Assert.False(usage.HasErrors);
        Assert.True(Core.Tables.Claims.VolumeUsage.Parse(UsageMeter.Measure(shell["image"], mount: null)!.ToText())!.HasErrors);
    }
}
