using System.Diagnostics;
using Hangfire;
using Hangfire.PostgreSql;
using Npgsql;

namespace Gossip.Bench.Peers.Queues;

/// <summary>A Hangfire server that also enqueues. <see cref="QueueBench"/> describes the commands.</summary>
static class HangfireHost
{
    /// <summary>Marks the host that creates the tables, and reads them for all.</summary>
    public const string First = "first";

    /// <summary>Also creates the tables. Long polling wakes the workers by LISTEN and NOTIFY; polling is only the fallback.</summary>
    static void Configure(string connection) => GlobalConfiguration.Configuration
        .SetDataCompatibilityLevel(CompatibilityLevel.Version_180)
        .UseSimpleAssemblyNameTypeSerializer()
        .UseRecommendedSerializerSettings()
        .UsePostgreSqlStorage(
            storage => storage.UseNpgsqlConnection(connection),
            new PostgreSqlStorageOptions { EnableLongPolling = true, QueuePollInterval = TimeSpan.FromSeconds(1) });

    public static async Task RunAsync(string[] args)
    {
        Configure(args[0]);
        using var server = new BackgroundJobServer(new BackgroundJobServerOptions { WorkerCount = QueueLoad.Workers });
        await using var database = NpgsqlDataSource.Create(args[0]);
        var client = new BackgroundJobClient();
        await HostProcess.ServeAsync(async command =>
        {
            switch (command)
            {
                case ["one"]:
                    Enqueue();
                    return "";
                case ["flood", var milliseconds]:
                    var (clock, duration, count) = (Stopwatch.StartNew(), int.Parse(milliseconds), 0);
                    await Task.WhenAll(Enumerable.Range(0, QueueLoad.Producers).Select(_ => Task.Factory.StartNew(() =>
                    {
                        for (; clock.ElapsedMilliseconds < duration; Interlocked.Increment(ref count)) Enqueue();
                    }, TaskCreationOptions.LongRunning)));
                    return $"{count}";
                case ["open" or "warmed"] when args is not [_, First]:
                    return "0";
                case ["open"]:
                    // A job leaves this table after its success is committed.
                    return await QueryAsync("SELECT count(*) FROM hangfire.jobqueue");
                case ["warmed"]:
                    // Otherwise the query plans are those for empty tables, until autovacuum's first visit.
                    return await QueryAsync("ANALYZE");
                default:
                    return QueueLoad.TakeDelays();
            }
        });

        async Task<string> QueryAsync(string sql)
        {
            await using var query = database.CreateCommand(sql);
            return $"{await query.ExecuteScalarAsync()}";
        }

        void Enqueue()
        {
            var item = BenchItem.Now();
            client.Enqueue(() => QueueLoad.Handle(item));
        }
    }
}
