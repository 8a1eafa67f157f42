using System.Collections.Concurrent;
using Gossip.Adapters.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Adapters.Tests.Outbox;

/// <summary>Headers and unique jobs, for which the table has no columns.</summary>
[SystemTest]
public sealed class OutboxOptionsTests(Servers servers) : Apps(Nodes.InTestCluster)
{
    readonly AsyncLocal<string> tenant = new();
    readonly ConcurrentQueue<string> runs = [];

    [Fact]
    public void The_services_that_enqueue_are_singletons_so_that_their_decorators_are()
    {
        var services = new ServiceCollection().AddGossip(_ => { }).AddGossipOutbox<ShopDb>();

        Type[] types = [typeof(IGossipQueues), typeof(IGossipJobs), typeof(IGossipOutbox)];
        Assert.All(types, type => Assert.Contains(services, service =>
            service.ServiceType == type && service is { Lifetime: ServiceLifetime.Singleton, ImplementationType: not null }));
    }

    [Fact]
    public async Task The_hook_runs_in_the_call_that_adds_the_row_and_not_in_the_relay()
    {
        await using var db = await OpenAsync();
        tenant.Value = "a\ncme";
        var outbox = Get<IGossipOutbox>(0);
        await using (var transaction = await db.Database.BeginTransactionAsync())
        {
            await outbox.EnqueueAsync(db, "mail", "new", new() { Id = "7", Key = "k", Priority = -100_000 });
            var row = Assert.Single(db.Jobs);
            Assert.Equal("\"new\"", row.Json);
            Assert.True(row.Priority > 100_000, "a relay of release 0.4.0 must reject the row");
            await transaction.CommitAsync();
        }
        db.Add(new OutboxJob { Queue = "mail", JobId = "8", Json = "\"old\"", Key = "k" });

        await RelayAsync(db);

        Assert.Equal(["new a\ncme", "old "], runs);
        Assert.Equal(-100_000, (await RunAsync(Get<IGossipJobs>(1).FindAsync("mail", "7")))!.Priority);
    }

    [Fact]
    public async Task A_new_row_runs_a_finished_unique_job_again_and_a_redelivered_row_does_not()
    {
        await using var db = await OpenAsync();
        var unique = new EnqueueOptions { Id = "sync", UniqueWhileActive = true };
        Get<IGossipOutbox>(0).Enqueue(db, "mail", "first", unique);
        var row = db.Jobs.Local.Single();
        await RelayAsync(db);
        Get<IGossipOutbox>(0).Enqueue(db, "mail", "second", unique);
        await RelayAsync(db);

        db.Add(row); // As if its relay had crashed before the deletion.
        await RelayAsync(db);

        Assert.Equal(["first nobody", "second nobody"], runs);
    }

    [Theory, InlineData(-100_000), InlineData(100_000)]
    public async Task A_row_keeps_its_name_and_needs_no_argument(int priority)
    {
        const string Name = "50%\n\0<é>";
        await using var db = await OpenAsync();
        var id = Get<IGossipOutbox>(0).Enqueue(db, new QueueName("purge"), new() { Name = Name, Priority = priority });
        Assert.True(db.Jobs.Local.Single().Priority - 1_000_000 > 100_000, "a relay of release 0.5.0 must reject the row");

        await RelayAsync(db);

        var job = (await RunAsync(Get<IGossipJobs>(1).FindAsync(id)))!;
        Assert.Equal((Name, priority, JobState.Succeeded), (job.Name, job.Priority, job.State));
    }

    async Task RelayAsync(ShopDb db)
    {
        await db.SaveChangesAsync();
        db.ChangeTracker.Clear();
        await UntilAsync(() => !db.Jobs.Any());
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
    }

    async Task<ShopDb> OpenAsync()
    {
        var database = servers.NewSqlite();
        var db = ShopDb.Open(database);
        await StartAsync(3, (_, services) => services.AddGossipOutbox<ShopDb>(TimeSpan.FromSeconds(1))
            .AddDbContext<ShopDb>(options => ShopDb.Configure(options, database))
            .AddGossip(gossip => gossip
                .OnEnqueue(job => job.Headers["tenant"] = tenant.Value ?? "nobody")
                .AddQueue(new QueueName("purge"), (_, _) => Task.CompletedTask)
                .AddQueue<string>("mail", (item, context, _) =>
                {
                    runs.Enqueue($"{item} {context.Headers.GetValueOrDefault("tenant")}");
                    return Task.CompletedTask;
                })));
        return db;
    }
}
