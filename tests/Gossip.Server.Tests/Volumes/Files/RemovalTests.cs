using Gossip.Volumes.Files;

namespace Gossip.Volumes.Tests.Files;

public sealed class RemovalTests : IDisposable
{
    readonly Shell shell = new();

    public void Dispose() => shell.Dispose();

    [Fact]
    public void Only_the_named_entry_goes_and_no_link_leads_out_of_the_volume()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        shell.Run("mkdir -p outside volume/full volume/empty; touch outside/a volume/a volume/full/a; ln -s $PWD/outside volume/link");

        foreach (var path in (string[])["a", "empty", "full", "link/a", "link", "absent/a"]) RemovalFeature.RemoveIn(shell["volume"], path);

        Assert.Equal("outside/a volume/full volume/full/a\n", shell.Run("find outside volume -mindepth 1 | sort | xargs"));
        Assert.Throws<VolumeException>(() => RemovalFeature.RemoveIn(shell["volume"], "full/."));
    }
}
