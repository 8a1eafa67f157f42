namespace Gossip.Cli.Tests.Backups;

public sealed class LockWaitTests
{
    [Fact]
    public async Task Without_a_terminal_a_wait_for_a_lock_is_reported_once()
    {
        await using var node = await FakeNode.StartAsync(_ => new Answer("""
            {"progress": "checking"}
            {"progress": "waiting, because /backups is locked by PID 7"}
            {"progress": "waiting, because /backups is locked by PID 7"}
            {"error": "try again later"}
            """));

        var run = await VerbRun.RunAsync(null, "backup", "list", "--server", node.Url);

        Assert.Single(run.Error.Split('\n'), line => line.Contains("is locked by PID 7", StringComparison.Ordinal));
        Assert.DoesNotContain("checking", run.Error, StringComparison.Ordinal);
    }
}
