using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Moving;

namespace Gossip.Volumes.Tests.Moving;

public sealed class MoveRecordTests
{
    [Theory]
    [InlineData("Sending", "peer", 1, true)]
    [InlineData("Sending", "rival", 0, false)] // a binding conflict
    [InlineData("Sending", "rival", 2, false)] // whose winner has moved since
    [InlineData("Sent", "rival", 1, false)]
    [InlineData("Sent", "third", 2, true)]
    [InlineData("Received", "peer", 0, true)]
    public void Only_a_copy_that_the_owner_supersedes_may_go(string stage, string owner, uint epoch, bool expected) => Assert.Equal(
        expected,
        new MoveRecord(default, Enum.Parse<MoveStage>(stage), "peer", 1)
            .IsSupersededBy(new LocalVolume(default, default, owner, "default/data", 0, FilesState.Used, epoch, false)));
}
