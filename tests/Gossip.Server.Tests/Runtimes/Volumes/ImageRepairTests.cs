using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Tests.Volumes;

public sealed class ImageRepairTests : IDisposable
{
    readonly string image = Path.GetTempFileName();

    public void Dispose() => File.Delete(image);

    /// <summary>An operational error, a cancellation, SIGKILL and SIGTERM. Some of these codes have the bit for damage too.</summary>
    [Theory, InlineData(8), InlineData(12), InlineData(32), InlineData(36), InlineData(137), InlineData(143)]
    public void A_check_that_did_not_finish_is_no_damage_and_runs_again(int exitCode)
    {
        Assert.StartsWith("e2fsck did not finish", ErrorOf(exitCode), StringComparison.Ordinal);
        Assert.Null(ErrorOf(1));
    }

    [Theory, InlineData(4), InlineData(5)]
    public void Damage_is_remembered_while_the_image_stays_the_same(int exitCode)
    {
        Assert.Contains("Delete the claim", ErrorOf(exitCode), StringComparison.Ordinal);
        Assert.Contains("Delete the claim", ErrorOf(0), StringComparison.Ordinal);
    }

    string? ErrorOf(int exitCode) => Record.Exception(() => ImageRepair.Check(image, () => new("e2fsck", exitCode, "", "")))?.Message;
}
