using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Gossip.Adapters.Tests.Outbox;

public sealed record Order(string Id);

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();
    public DbSet<OutboxJob> Jobs => Set<OutboxJob>();

    public static void Configure(DbContextOptionsBuilder options, string database, bool retries = false)
    {
        if (database.Contains("=postgres", StringComparison.Ordinal)) options.UseNpgsql(database, use => use.ExecutionStrategy(Strategy));
        else options.UseSqlite(database, use => use.ExecutionStrategy(Strategy));

        IExecutionStrategy Strategy(ExecutionStrategyDependencies uses) =>
            retries ? new RetryOnTimeout(uses) : new NonRetryingExecutionStrategy(uses);
    }

    /// <summary>A context that no host knows of.</summary>
    public static ShopDb Open(string database)
    {
        var options = new DbContextOptionsBuilder<ShopDb>();
        Configure(options, database);
        var db = new ShopDb(options.Options);
        db.Database.EnsureCreated();
        return db;
    }

    // The outbox must cope with an app's conventions, names and shadow properties.
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
        configurationBuilder.Properties<string>().HaveMaxLength(20);

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        var jobs = modelBuilder.AddGossipOutbox();
        jobs.Property(job => job.JobId).HasColumnName("job id");
        jobs.Property<bool>("IsDeleted");
    }

    sealed class RetryOnTimeout(ExecutionStrategyDependencies uses) : ExecutionStrategy(uses, 3, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
    }
}
