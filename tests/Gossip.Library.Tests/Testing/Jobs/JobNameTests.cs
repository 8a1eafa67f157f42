namespace Gossip.Testing.Tests.Jobs;

public sealed class JobNameTests : JobTest
{
    static readonly string Longest = "<b>\n\0😀" + new string('é', 95) + "!";

    [Fact]
    public async Task A_name_survives_failures_a_backup_a_deploy_and_the_end_of_its_job()
    {
        await StartAsync((_, _, _) => throw new IOException(), queue => queue.MaxAttempts = 2);
        await EnqueueAsync("x", new EnqueueOptions { Id = "7", Name = Longest });
        await AdvanceAsync(5);
        using var file = new MemoryStream();
        await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().WriteAsync(file, Cancel));
        await Cluster.DisposeAsync();

        await StartAsync();
        await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().RestoreAsync(new MemoryStream(file.ToArray()), Cancel));
        Assert.True(await Cluster.RunAsync(Jobs.RetryAsync("7", Cancel)));
        await AdvanceAsync(1);
        await DeployAsync();

        Assert.Equal(Longest, Assert.Single((await Cluster.RunAsync(Jobs.ListAsync("work", JobState.Succeeded, null, Cancel))).Items).Name);
    }

    [Fact]
    public async Task A_triggered_job_has_its_schedules_name_and_is_found_by_it()
    {
        await StartAsync();
        await Cluster.RunAsync(Jobs.ScheduleAsync("nightly@eu", "0 3 * * *", "work", "x", Cancel));
        await Cluster.RunAsync(Jobs.TriggerScheduleAsync("nightly@eu", Cancel));
        await AdvanceAsync(1);

        var found = await Cluster.RunAsync(Jobs.ListAsync("work", JobState.Succeeded, new() { Search = "nightly" }, Cancel));
        Assert.Equal("nightly@eu", Assert.Single(found.Items).Name);
    }

    [Fact]
    public async Task A_name_has_a_limit_and_is_the_queues_by_default()
    {
        await StartAsync();
        await EnqueueAsync("someone@example.org");

        Assert.Equal("work", (await FindAsync("someone@example.org")).Name);
        foreach (var name in (string[])["", Longest + "!", "\ud83d"])
            await Assert.ThrowsAnyAsync<ArgumentException>(() => EnqueueAsync("x", new EnqueueOptions { Name = name }));
    }
}
