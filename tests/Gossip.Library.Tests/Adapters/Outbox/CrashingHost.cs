using System.Data.Common;
using System.Diagnostics;
using Gossip.Adapters.Tests.Support;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Adapters.Tests.Outbox;

public enum CrashAt { BeforeCommit, AfterCommit, BeforeDelete, AfterDelete }

/// <summary>A process that commits an order with its job, and kills itself at one step. It stores the queue, but has no handler.</summary>
sealed class CrashingHost(CrashAt step) : DbCommandInterceptor, IDbTransactionInterceptor
{
    public static readonly EnqueueOptions InOrder = new() { Key = "customer-7" };

    public static IHost Build(string database, string directory, Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Services); // First, so that a crash after the commit comes before the relay is woken.
        builder.Services.AddGossip(Apps.UseLoopback).AddGossip(gossip => gossip.DataFolder = directory)
            .AddDbContext<ShopDb>(options => ShopDb.Configure(options, database)).AddGossipOutbox<ShopDb>();
        return builder.Build();
    }

    public static async Task<int> RunAsync(string database, string directory, CrashAt step)
    {
        using var host = Build(
            database, directory, services => services.ConfigureDbContext<ShopDb>(db => db.AddInterceptors(new CrashingHost(step))));
        await host.StartAsync();
        var db = host.Services.GetRequiredService<ShopDb>();
        await using var transaction = await db.Database.BeginTransactionAsync();
        db.Add(new Order("1"));
        await host.Services.GetRequiredService<IGossipOutbox>().EnqueueAsync(db, "mail", "order", InOrder);
        await db.SaveChangesAsync();
        CrashIf(step == CrashAt.BeforeCommit);
        transaction.Commit();
        await Task.Delay(TimeSpan.FromMinutes(1));
        return 1;
    }

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) => CrashIf(step == CrashAt.AfterCommit);

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        CrashIf(step <= CrashAt.BeforeDelete && IsDelete(command));
        return new(result);
    }

    public override ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result, CancellationToken cancellationToken = default)
    {
        CrashIf(IsDelete(command));
        return new(result);
    }

    static bool IsDelete(DbCommand command) => command.CommandText.StartsWith("DELETE", StringComparison.Ordinal);

    static void CrashIf(bool isDue)
    {
        if (isDue) Process.GetCurrentProcess().Kill();
    }
}
