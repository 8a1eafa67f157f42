using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Docker.Tests;

public sealed class PodUseMeterTests
{
    [Theory]
    [InlineData(true, false, 150)]
    [InlineData(false, true, 7)]
    [InlineData(true, true, 0)]
    public void Use_of_a_disk_that_is_not_low_is_set_apart(bool areLayersLow, bool isDirectoryLow, long elsewhere)
    {
        var use = PodUseMeter.WithElsewhere(new PodUse(default, new Bytes(157), [], 0), inLayers: 7, areLayersLow, isDirectoryLow);

        Assert.Equal((157, elsewhere), (use.Disk.Value, use.Elsewhere.Value));
    }
}
