using System.Collections.Concurrent;
using System.Data.Common;
using System.Transactions;
using Gossip.Adapters.Tests.Support;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Adapters.Tests.Outbox;

/// <summary>Three hosts relay one database. They register its context as a service, a pool and a pooled factory.</summary>
public abstract class OutboxContract(Nodes nodes) : Apps(nodes)
{
    protected static readonly EnqueueOptions InOrder = new() { Key = "customer-7" };

    readonly TaskCompletionSource unblocked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    protected ConcurrentQueue<string> Runs { get; } = [];
    protected ShopDb Outside { get; private set; } = null!;
    protected IGossipOutbox Outbox => Get<IGossipOutbox>(0);

    protected abstract Task<string> NewDatabaseAsync();

    /// <param name="polls">If false, only a commit can wake a relay.</param>
    protected async Task StartAsync(bool polls = false, bool retries = false, Func<string, string>? respell = null)
    {
        var database = await NewDatabaseAsync();
        Outside = ShopDb.Open(database);
        void Configure(DbContextOptionsBuilder options) => ShopDb.Configure(options, respell?.Invoke(database) ?? database, retries);
        await StartAsync(3, (host, services) =>
        {
            services.AddGossipOutbox<ShopDb>(polls ? TimeSpan.FromSeconds(1) : TimeSpan.FromDays(1));
            services.AddHealthChecks().AddGossip();
            if (host == 0) services.AddDbContext<ShopDb>(Configure);
            else if (host == 1) services.AddDbContextPool<ShopDb>(Configure);
            else services.AddPooledDbContextFactory<ShopDb>(Configure);
            services.AddGossip(gossip => gossip
                .AddQueue<string>("mail", (item, _, _) => RecordAsync(item, Task.CompletedTask))
                .AddQueue<string>("small", (item, _, _) => RecordAsync(item, unblocked.Task), queue => queue.MaxBacklog = 1));
        });
    }

    protected ShopDb Open(int host = 0) => host == 2
        ? Get<IDbContextFactory<ShopDb>>(host).CreateDbContext()
        : Get<IServiceScopeFactory>(host).CreateScope().ServiceProvider.GetRequiredService<ShopDb>();

    protected async Task AssertRunsAsync(params string[] expected)
    {
        await UntilAsync(() => Runs.Count >= expected.Length && !Outside.Jobs.Any());
        Assert.Equal(expected, Runs);
        Runs.Clear();
    }

    /// <param name="cause">Null to wait until the outbox is no longer reported.</param>
    protected async Task AssertHealthAsync(string? cause)
    {
        await UntilAsync(() => Get<OutboxSource>(0).Health.HasErrors == cause is not null);
        var health = await HealthAsync();
        if (cause is null) Assert.DoesNotContain("OutboxStuck", health);
        else Assert.Matches($"^Degraded .*OutboxStuck: .*{cause}", health);
    }

    protected async Task<string> HealthAsync()
    {
        var check = (await RunAsync(Get<HealthCheckService>(0).CheckHealthAsync())).Entries["gossip"];
        return $"{check.Status} {check.Description}";
    }

    [Fact]
    public async Task SaveChanges_stores_the_job_with_the_other_changes_or_not_at_all()
    {
        await StartAsync();
        for (var host = 0; host < 3; host++)
        {
            await using ShopDb db = Open(host), conflicting = Open(host);
            db.Add(new Order($"{host}"));
            await Get<IGossipOutbox>(host).EnqueueAsync(db, "mail", "saved", InOrder);
            Assert.Empty(Outside.Jobs);
            await db.SaveChangesAsync();

            conflicting.Add(new Order($"{host}"));
            Get<IGossipOutbox>(host).Enqueue(conflicting, "mail", "failed", InOrder);
            Assert.Throws<DbUpdateException>(() => conflicting.SaveChanges());
            await AssertRunsAsync("saved");
        }
    }

    [Fact]
    public async Task A_commit_runs_the_job_and_a_rollback_does_not_whenever_SaveChanges_is_called()
    {
        const string Text = "it's {0} \0 größe 😀, and longer than the app's strings";
        await StartAsync();
        await using var db = Open();

        await using (await db.Database.BeginTransactionAsync()) await Outbox.EnqueueAsync(db, "mail", "rolled back", InOrder);
        await db.SaveChangesAsync();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await transaction.CreateSavepointAsync("before");
        Outbox.Enqueue(db, "mail", "undone", InOrder);
        await transaction.RollbackToSavepointAsync("before");
        Outbox.Enqueue(db, "mail", Text, new() { Key = InOrder.Key, Delay = TimeSpan.FromMilliseconds(1) });
        await transaction.CommitAsync();

        await AssertRunsAsync(Text);
    }

    [Fact]
    public async Task A_retried_transaction_runs_only_the_job_of_its_last_attempt()
    {
        await StartAsync(retries: true);
        await using var db = Open();
        var attempts = 0;

        await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await Outbox.EnqueueAsync(db, "mail", $"attempt {++attempts}", InOrder);
            if (attempts == 1) throw new TimeoutException();
            await db.SaveChangesAsync();
            if (attempts == 2) throw new TimeoutException();
            await transaction.CommitAsync();
        });

        await AssertRunsAsync("attempt 3");
    }

    [Fact]
    public async Task Hosts_that_relay_the_same_rows_run_each_job_once_and_keep_each_keys_order()
    {
        await StartAsync(polls: true);
        string[] items = [.. Enumerable.Range(0, 150).Select(number => $"{number % 3} {number}")];

        foreach (var item in items) Outbox.Enqueue(Outside, "mail", item, new() { Key = item[..1] });
        await Outside.SaveChangesAsync();

        await UntilAsync(() => Runs.Count >= items.Length && !Outside.Jobs.Any());
        Assert.Equal(items.OrderBy(item => item[0]), Runs.OrderBy(item => item[0]));
    }

    [Fact]
    public async Task A_full_queue_shows_in_its_rows_and_blocks_no_other()
    {
        await StartAsync(polls: true);
        await using var db = Open();
        await RunAsync(Get<IGossipQueues>(0).EnqueueAsync("small", "first"));
        await AssertRunsAsync("first");

        Outbox.Enqueue(db, "small", "second", InOrder);
        await db.SaveChangesAsync();
        await UntilAsync(() => Outside.Jobs.Any(job => job.Error!.Contains("MaxBacklog")));
        Outbox.Enqueue(db, "mail", "other", InOrder);
        await db.SaveChangesAsync();
        await UntilAsync(() => Runs.Contains("other"));
        unblocked.SetResult();

        await AssertRunsAsync("other", "second");
    }

    [Fact]
    public async Task A_bad_row_shows_its_error_and_blocks_only_its_key_until_it_is_deleted()
    {
        await StartAsync(polls: true);
        Outside.Add(new OutboxJob { Queue = "Not a name", JobId = "1", Json = "1" });
        for (var i = 0; i < 130; i++) Outside.Add(new OutboxJob { Queue = "mail", JobId = "", Json = "1", Key = InOrder.Key });
        Outbox.Enqueue(Outside, "mail", "behind", InOrder);
        Outbox.Enqueue(Outside, "mail", "beside");
        await Outside.SaveChangesAsync();

        await UntilAsync(() => !Runs.IsEmpty && Outside.Jobs.Count(job => job.Error != null) == 2);
        Assert.Equal(["beside"], Runs);
        await Outside.Jobs.Where(job => job.Json == "1").ExecuteDeleteAsync();

        await AssertRunsAsync("beside", "behind");
    }

    [Fact]
    public async Task A_database_that_no_relay_reads_is_rejected()
    {
        await StartAsync();
        await using var tenant = ShopDb.Open(await NewDatabaseAsync());

        Assert.Contains("is read from", Assert.Throws<InvalidOperationException>(() => Outbox.Enqueue(tenant, "mail", "x")).Message);
    }

    Task RecordAsync(string item, Task end)
    {
        Runs.Enqueue(item);
        return end;
    }
}

[SystemTest]
public sealed class SqliteOutboxTests(Servers servers) : OutboxContract(Nodes.InTestCluster)
{
    protected override Task<string> NewDatabaseAsync() => Task.FromResult(servers.NewSqlite());

    [Fact]
    public async Task A_job_keeps_its_id_and_options_and_outlives_its_host()
    {
        await StartAsync(polls: true);
        var due = Cluster.Now.AddHours(1);
        var id = Outbox.Enqueue(Outside, "mail", "later", new() { Key = "k", Priority = 3, Delay = TimeSpan.FromHours(1) });
        await Cluster.Hosts[0].KillAsync();
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await Outside.SaveChangesAsync();

        await AssertRunsAsync();

        var job = await RunAsync(Get<IGossipJobs>(1).FindAsync("mail", id));
        Assert.True(job is { Key: "k", Priority: 3, State: JobState.Delayed });
        Assert.Equal(due, job.DueAt!.Value, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task The_relay_survives_a_database_that_fails_for_a_while()
    {
        await StartAsync(polls: true);
        Outbox.Enqueue(Outside, "mail", "late");
        await Outside.SaveChangesAsync();

        await Outside.Database.ExecuteSqlRawAsync("ALTER TABLE GossipOutbox RENAME TO Hidden");
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        Assert.Empty(Runs);
        await AssertHealthAsync("no such table");
        await Outside.Database.ExecuteSqlRawAsync("ALTER TABLE Hidden RENAME TO GossipOutbox");

        await AssertRunsAsync("late");
        await AssertHealthAsync(null);
    }

    [Fact]
    public async Task Health_shows_a_row_that_cannot_be_moved_and_a_relay_that_has_stopped()
    {
        await StartAsync();
        await using var db = Open();
        db.Add(new OutboxJob { Queue = "Not a name", JobId = "1", Json = "1" });
        Outbox.Enqueue(db, new QueueName<string>("mail"), "wakes the relay");
        await db.SaveChangesAsync();

        await AssertHealthAsync("not a DNS label");
        await Outside.Jobs.ExecuteDeleteAsync();
        await AssertHealthAsync(null);
        Assert.StartsWith("Healthy", await HealthAsync());

        await RunAsync(Get<IEnumerable<IHostedService>>(0).OfType<OutboxRelay>().Single().StopAsync(default));
        await HealthAsync();
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Matches("^Degraded .*has no relay", await HealthAsync());
    }

    [Fact]
    public async Task A_connection_that_would_show_uncommitted_rows_gives_none()
    {
        var database = $"{await NewDatabaseAsync()};Cache=Shared;Default Timeout=1";
        await using ShopDb writer = ShopDb.Open(database), reader = ShopDb.Open(database);
        await reader.Database.OpenConnectionAsync();
        await reader.Database.ExecuteSqlRawAsync("PRAGMA read_uncommitted = 1");
        await using var transaction = await writer.Database.BeginTransactionAsync();
        writer.Add(new OutboxJob { Queue = "mail", JobId = "1", Json = "1" });
        await writer.SaveChangesAsync();
        Assert.Single(reader.Jobs);

        Assert.Empty(await CommittedRows.ReadAsync(writer, writer.Jobs, default));
        var blocked = await Assert.ThrowsAnyAsync<DbException>(() => CommittedRows.ReadAsync(reader, reader.Jobs, default));
        Assert.Contains("locked", blocked.Message);
    }

    [Fact]
    public async Task Bad_input_is_rejected_at_the_call()
    {
        await StartAsync();
        await using var db = Open();
        await using var unregistered = new DbContext(new DbContextOptions<DbContext>());
        var earlier = await RunAsync(Get<IGossipQueues>(0).EnqueueAsync("mail", "earlier"));
        EnqueueOptions[] bad =
        [
            new() { Id = "" }, new() { Key = new('k', 5000) }, new() { Delay = TimeSpan.MaxValue }, new() { After = [earlier] },
            new() { RunAt = DateTimeOffset.MaxValue }, new() { AfterEnded = [earlier] },
        ];

        Assert.All(bad, options => Assert.ThrowsAny<ArgumentException>(() => Outbox.Enqueue(db, "mail", "x", options)));
        Assert.Throws<ArgumentException>(() => Outbox.Enqueue(db, "Not a name", "x"));
        Assert.Equal(QueueError.TooLarge, Assert.Throws<QueueException>(() => Outbox.Enqueue(db, "mail", new byte[300_000])).Error);
        Assert.Throws<NotSupportedException>(() => Outbox.Enqueue(db, "mail", typeof(int)));
        Assert.Throws<NotSupportedException>(() => Outbox.Enqueue(db, new QueueName<ConcurrentBag<int>>("bags"), new ConcurrentBag<int>()));
        Assert.Contains("AddGossipOutbox", Assert.Throws<InvalidOperationException>(() => Outbox.Enqueue(unregistered, "mail", 1)).Message);
        Assert.Equal(0, await db.SaveChangesAsync());
    }

    [Fact]
    public async Task A_job_cannot_overtake_an_unsaved_one_of_its_key()
    {
        await StartAsync();
        await using var db = Open();
        Outbox.Enqueue(db, "mail", "first", InOrder);
        await using var transaction = await db.Database.BeginTransactionAsync();

        Assert.Throws<InvalidOperationException>(() => Outbox.Enqueue(db, "mail", "second", InOrder));
        await db.SaveChangesAsync();
        Outbox.Enqueue(db, "mail", "second", InOrder);
        await transaction.CommitAsync();

        await AssertRunsAsync("first", "second");
    }
}

[SystemTest]
public sealed class PostgresOutboxTests(Servers servers) : OutboxContract(Nodes.OnSockets)
{
    protected override Task<string> NewDatabaseAsync() => servers.NewPostgresAsync();

    [Fact]
    public async Task A_connection_string_that_the_driver_rewrites_is_the_same_database()
    {
        await StartAsync(respell: database => database.Replace("Host=", "port=5432;SERVER=").Replace("Database=", "SearchPath=public;DB="));
        await using var db = Open();

        Outbox.Enqueue(Outside, "mail", "other spelling", InOrder);
        await Outside.SaveChangesAsync();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await Outbox.EnqueueAsync(db, new QueueName<string>("mail"), "opened", InOrder);
        await transaction.CommitAsync();

        await AssertRunsAsync("other spelling", "opened");
    }

    [Fact]
    public async Task The_relay_does_not_inherit_the_isolation_level_of_its_connection()
    {
        await using var db = ShopDb.Open(await NewDatabaseAsync());
        await db.Database.OpenConnectionAsync();
        await db.Database.ExecuteSqlRawAsync("SET default_transaction_isolation = 'read uncommitted'");
        var level = db.Database.SqlQueryRaw<string>("SELECT current_setting('transaction_isolation') AS \"Value\"")
            .Select(text => new OutboxJob { Queue = "", JobId = "", Json = text });

        Assert.Equal("read committed", Assert.Single(await CommittedRows.ReadAsync(db, level, default)).Json);
    }

    [Fact]
    public async Task An_ambient_transaction_decides()
    {
        await StartAsync();

        foreach (var commits in new[] { false, true })
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await using (var db = Open()) await Outbox.EnqueueAsync(db, "mail", $"{commits}", InOrder);
            if (commits) scope.Complete();
        }

        await AssertRunsAsync("True");
    }

    [Fact]
    public async Task A_row_that_commits_after_a_later_one_is_not_passed_over()
    {
        await StartAsync();
        await using ShopDb slow = Open(), fast = Open();
        await using var transaction = await slow.Database.BeginTransactionAsync();
        await Outbox.EnqueueAsync(slow, "mail", "slow");
        await Outbox.EnqueueAsync(fast, "mail", "fast");

        await fast.SaveChangesAsync();
        await AssertRunsAsync("fast");
        await transaction.CommitAsync();
        await AssertRunsAsync("slow");
    }
}
