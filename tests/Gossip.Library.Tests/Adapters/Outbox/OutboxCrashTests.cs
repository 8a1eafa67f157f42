using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Adapters.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Adapters.Tests.Outbox;

[SystemTest]
public sealed class OutboxCrashTests(Servers servers)
{
    const int KilledBySignal = 128 + 9;

    public static MatrixTheoryData<string, CrashAt> Cases => new(["PostgreSQL", "SQLite"], Enum.GetValues<CrashAt>());

    [Theory, MemberData(nameof(Cases))]
    public async Task After_a_kill_the_job_runs_once_if_its_order_was_committed_and_else_never(string provider, CrashAt step)
    {
        var database = provider == "SQLite" ? servers.NewSqlite() : await servers.NewPostgresAsync();
        var directory = servers.NewPath();
        await using var db = ShopDb.Open(database);

        using var child = Process.Start("dotnet", [GetType().Assembly.Location, nameof(CrashingHost), database, directory, $"{step}"]);
        await child.WaitForExitAsync();

        Assert.Equal(KilledBySignal, child.ExitCode);
        Assert.Equal(step != CrashAt.BeforeCommit, db.Orders.Any());
        Assert.Equal(step is CrashAt.AfterCommit or CrashAt.BeforeDelete, db.Jobs.Any());

        var runs = new ConcurrentQueue<string>();
        using var host = CrashingHost.Build(database, directory, services => services.AddGossip(gossip =>
            gossip.AddQueue<string>("mail", (item, _, stop) => Task.Run(() => runs.Enqueue(item), stop))));
        // It has the same key, so it runs after every copy of the order's job.
        host.Services.GetRequiredService<IGossipOutbox>().Enqueue(db, "mail", "last", CrashingHost.InOrder);
        await db.SaveChangesAsync();
        await host.StartAsync();
        await Apps.PollAsync(() => runs.Contains("last") && !db.Jobs.Any());
        await host.StopAsync();

        Assert.Equal(step == CrashAt.BeforeCommit ? "last" : "order last", string.Join(' ', runs));
    }
}
