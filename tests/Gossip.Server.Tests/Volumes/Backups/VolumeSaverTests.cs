using Gossip.Volumes.Backups;

namespace Gossip.Volumes.Tests.Backups;

/// <summary>The limits on how long one namespace can hold up a backup.</summary>
public sealed class VolumeSaverTests
{
    [Theory, InlineData(30, 120), InlineData(600, 690), InlineData(86_400, 90)]
    public void A_grace_period_is_waited_out_unless_it_is_endless(int grace, int timeout) =>
        Assert.Equal(timeout, VolumeSaver.StopTimeout([TimeSpan.FromSeconds(grace)]).TotalSeconds);

    [Theory, InlineData("100G", false), InlineData("1T", true)]
    public void A_volume_of_little_but_holes_is_skipped(string size, bool isSkipped)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        using var shell = new Shell();
        shell.Run($"mkdir d; echo x >d/small; truncate -s {size} d/huge");

        var why = VolumeSaver.WhyTooSparse(TreeUsage.Of(shell.Root, 1, default));

        Assert.Equal(isSkipped, why?.Contains("/d/huge", StringComparison.Ordinal) == true);
    }
}
