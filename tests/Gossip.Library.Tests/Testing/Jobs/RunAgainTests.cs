namespace Gossip.Testing.Tests.Jobs;

public sealed class RunAgainTests : JobTest
{
    [Theory, InlineData(1), InlineData(4)]
    public async Task A_finished_job_keeps_its_payload_beside_its_result_and_runs_again_once(int shards)
    {
        List<string> tenants = [];
        await StartAsync((_, context, stop) =>
        {
            tenants.Add(context.Headers["tenant"]);
            return Work(context, 5, stop);
        }, queue =>
        {
            queue.KeepPayloads = true;
            queue.Shards = shards;
        });
        var headers = new Dictionary<string, string> { ["tenant"] = "acme" };
        await EnqueueAsync("tea", new EnqueueOptions { Id = "7", Name = "Brew", Key = "k", Priority = 3, Headers = headers });
        Assert.False(await Cluster.RunAsync(Jobs.RunAgainAsync("7", Cancel)));
        await AdvanceAsync(6);
        await DeployAsync();

        for (var runs = 2; runs <= 3; runs++)
        {
            var job = await FindAsync("7");
            Assert.Equal((JobState.Succeeded, "\"tea\"", "3"), (job.State, job.ItemJson, job.ResultJson));
            Assert.Equal(("Brew", "k", 3, "acme"), (job.Name, job.Key, job.Priority, job.Headers["tenant"]));
            var clicks = await Cluster.RunAsync(Task.WhenAll(Jobs.RunAgainAsync("7", Cancel), Jobs.RunAgainAsync("work", "7", Cancel)));
            Assert.Single(clicks, isEnqueued => isEnqueued);
            await AdvanceAsync(12);
            Assert.Equal(Enumerable.Repeat("acme", runs), tenants);
        }
        var listed = await Cluster.RunAsync(Jobs.ListAsync("work", JobState.Succeeded, null, Cancel));
        Assert.Equal([null, null, null], listed.Items.Select(job => job.ItemJson));
    }

    [Fact]
    public async Task A_cancelled_job_runs_again_at_once_after_a_restart_of_all_hosts()
    {
        await StartAsync(configure: queue => queue.KeepPayloads = true);
        await EnqueueAsync("tea", new EnqueueOptions { Id = "7", Delay = TimeSpan.FromDays(1) });
        await Cluster.RunAsync(Jobs.CancelAsync("7", Cancel));
        foreach (var host in Cluster.Hosts) await host.KillAsync();
        foreach (var host in Cluster.Hosts) await host.RestartAsync();

        Assert.True(await Cluster.RunAsync(Jobs.RunAgainAsync("7", Cancel)));
        await AdvanceAsync(2);

        Assert.Equal(["tea"], Started);
        Assert.Equal(JobState.Succeeded, (await FindAsync("7")).State);
    }

    [Fact]
    public async Task Without_the_option_the_error_names_it()
    {
        await StartAsync();
        await Cluster.RunAsync((await EnqueueAsync("tea")).WaitAsync(Cancel));

        var error = await Assert.ThrowsAsync<QueueException>(() => Cluster.RunAsync(Jobs.RunAgainAsync("tea", Cancel)));

        Assert.Equal(QueueError.NoPayload, error.Error);
        Assert.Contains("KeepPayloads", error.Message, StringComparison.Ordinal);
        Assert.Null((await FindAsync("tea")).ItemJson);
    }

    [Fact, SystemTest]
    public async Task Beyond_the_limit_the_oldest_payloads_go_and_their_ids_and_results_stay()
    {
        await StartAsync(configure: queue => queue.KeepPayloads = true);
        var largest = new string('x', (256 << 10) - 2);
        for (var number = 0; number < 260; number++)
        {
            await EnqueueAsync(largest, new EnqueueOptions { Id = $"{number}" });
            await AdvanceAsync(0.01);
        }
        await AdvanceAsync(3);

        var oldest = await FindAsync("0");
        Assert.Equal((null, $"{largest.Length}"), (oldest.ItemJson, oldest.ResultJson));
        Assert.Equal(256 << 10, (await FindAsync("10")).ItemJson?.Length);
        Assert.True(await Cluster.RunAsync(Jobs.RunAgainAsync("259", Cancel)));
    }
}
