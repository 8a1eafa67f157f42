using Gossip.Bench.Peers.Queues;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;

namespace Gossip.Bench.Peers.Jobs;

/// <summary>A node of a Quartz cluster on PostgreSQL. It acquires triggers in batches, which is its setting for bursts.</summary>
static class QuartzHost
{
    public sealed class CountedJob : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            Starts.Count();
            return ValueTask.CompletedTask;
        }
    }

    public static async Task RunAsync(string[] args)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddQuartz(quartz =>
        {
            quartz.ConfigureScheduler(options => options.MaxBatchSize = QueueLoad.Workers);
            quartz.UseDefaultThreadPool(QueueLoad.Workers);
            quartz.UsePersistentStore(store => store.UsePostgres(args[0]).UseClustering().ProvisionSchema());
        });
        builder.AddQuartzHostedService();
        using var host = builder.Build();
        await host.StartAsync();
        var scheduler = await host.Services.GetRequiredService<ISchedulerFactory>().GetScheduler();
        await HostProcess.ServeAsync(async command =>
        {
            if (command is not ["schedule", var count, .. var cron]) return Starts.Report();
            foreach (var numbers in Enumerable.Range(0, int.Parse(count)).Chunk(500))
            {
                await scheduler.ScheduleJobs(numbers.ToDictionary(
                    at => JobBuilder.Create<CountedJob>().WithIdentity($"job-{at}").UsingJobData("payload", Payload.Next()).Build(),
                    IReadOnlyCollection<ITrigger> (at) =>
                    [
                        TriggerBuilder.Create().WithIdentity($"job-{at}")
                            .WithCronSchedule(string.Join(' ', cron), schedule => schedule.InTimeZone(TimeZoneInfo.Utc)).Build(),
                    ]));
                await AnalyzeAsync(args[0]);
            }
            return "";
        });
    }

    /// <summary>A database that has run for a while has statistics. Without them, it plans for empty tables.</summary>
    static async Task AnalyzeAsync(string connection)
    {
        await using var database = Npgsql.NpgsqlDataSource.Create(connection);
        await using var analyze = database.CreateCommand("analyze");
        await analyze.ExecuteNonQueryAsync();
    }
}
