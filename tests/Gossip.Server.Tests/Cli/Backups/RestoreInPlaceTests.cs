namespace Gossip.Cli.Tests.Backups;

public sealed class RestoreInPlaceTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-in-place-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_Job_that_was_applied_does_not_block_the_restore()
    {
        var manifest = Path.Combine(folder.FullName, "job.yaml");
        var backup = Path.Combine(folder.FullName, "backup.json");
        File.WriteAllText(manifest, """
            apiVersion: batch/v1
            kind: Job
            metadata: {name: migrate}
            spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
            """);
        await using var node = await ServedNode.StartAsync();
        Assert.Equal(0, (await node.RunAsync("apply", "-f", manifest)).ExitCode);
        Assert.Equal(0, (await node.RunAsync("backup", "--to", backup, "--plain")).ExitCode);

        var restore = await node.RunAsync("restore", "--from", backup);

        Assert.True(restore.ExitCode == 0, restore.Error);
    }
}
