using System.Net;
using Gossip.Adapters.Tests.Outbox;
using Gossip.Adapters.Tests.Support;
using Gossip.EntityFrameworkCore;
using Gossip.Node.Tests.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Adapters.Tests.Seeds;

/// <summary>The table through which hosts meet.</summary>
public abstract class HostTableContract
{
    static readonly SeedHost First = HostAt(1), Second = HostAt(2);

    readonly ManualTime time = new();

    protected abstract Task<string> NewDatabaseAsync();

    [Fact]
    public async Task Hosts_that_start_together_form_one_cluster_and_leave_no_row()
    {
        var database = await NewDatabaseAsync();
        await using var apps = new LocalApps();
        await using var db = ShopDb.Open(database);

        var hosts = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => apps.StartAsync(
            options =>
            {
                options.BindAddress = "127.0.0.1";
                options.Port = 0;
                options.TemporaryData = true;
            },
            services => services.AddDbContext<ShopDb>(options => ShopDb.Configure(options, database)).AddGossipSeeds<ShopDb>())));

        foreach (var host in hosts) await LocalApps.UntilHealthAsync(host, "Healthy: 3 members");
        var views = await Task.WhenAll(hosts.Select(host => LocalApps.NodeOf(host).LookAsync()));
        Assert.Single(views.Select(view => view.Voters!.Row).Distinct());
        foreach (var host in hosts) await host.StopAsync();
        Assert.Empty(await db.Database.SqlQueryRaw<string>("SELECT \"Name\" FROM \"GossipHosts\"").ToListAsync());
    }

    [Fact]
    public async Task A_cluster_sees_only_the_rows_of_its_own_keys()
    {
        var seeds = SeedsOf(await NewDatabaseAsync());
        await seeds.GetSeedsAsync(First, default);

        Assert.Equal([$"{HostAt(3).Address}"], await seeds.GetSeedsAsync(HostAt(3) with { ClusterIds = ["other"] }, default));
        Assert.Equal(2, (await seeds.GetSeedsAsync(Second with { ClusterIds = ["next", "key"] }, default)).Count);
    }

    [Theory]
    [InlineData("is silent", true)]
    [InlineData("reports", false)]
    [InlineData("is a member", false)]
    [InlineData("is expected back", false)]
    [InlineData("is expected back, and the cluster runs", true)]
    public async Task A_row_goes_after_half_a_minute_only_if_its_host_is_gone(string first, bool isDeleted)
    {
        var database = await NewDatabaseAsync();
        var (own, others) = (SeedsOf(database), SeedsOf(database));
        await others.GetSeedsAsync(First with { HasVoters = true, IsExpectedBack = first.StartsWith("is expected") }, default);
        var watcher = Second with { Members = first == "is a member" ? [First.Address] : [], HasVoters = first.EndsWith("runs") };

        for (var seconds = 0; seconds < 30; seconds += 5)
        {
            Assert.Equal(2, (await own.GetSeedsAsync(watcher, default)).Count);
            if (first == "reports") await others.GetSeedsAsync(First, default);
            time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Equal(isDeleted ? 1 : 2, (await own.GetSeedsAsync(watcher, default)).Count);
    }

    [Fact]
    public async Task A_host_does_not_take_itself_for_the_only_one_while_another_reports_its_address()
    {
        var database = await NewDatabaseAsync();
        var (first, second) = (SeedsOf(database), SeedsOf(database));
        var founder = First with { HasVoters = true };
        await first.GetSeedsAsync(founder, default);
        await SeedsOf(database).GetSeedsAsync(Second, default);
        Assert.Equal(2, (await second.GetSeedsAsync(First, default)).Count);

        foreach (var isFirstAlive in (bool[])[true, true, true, false, false, false])
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => second.GetSeedsAsync(First, default));
            if (isFirstAlive) await first.GetSeedsAsync(founder, default);
            time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Contains($"{First.Address}", await second.GetSeedsAsync(First, default));
    }

    [Fact]
    public async Task An_outage_does_not_count_as_silence()
    {
        var seeds = SeedsOf(await NewDatabaseAsync());
        await seeds.GetSeedsAsync(First, default);
        await seeds.GetSeedsAsync(Second, default);

        time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(2, (await seeds.GetSeedsAsync(Second, default)).Count);
    }

    [Fact]
    public async Task The_table_does_not_keep_the_app_from_creating_its_own()
    {
        var database = await NewDatabaseAsync();
        var seeds = SeedsOf(database, createsSchema: false);

        await Assert.ThrowsAsync<InvalidOperationException>(() => seeds.GetSeedsAsync(First, default));
        await using var db = ShopDb.Open(database);

        Assert.Empty(await db.Orders.ToListAsync());
        Assert.Single(await seeds.GetSeedsAsync(First, default));
    }

    static SeedHost HostAt(int port) => new($"host-{port}", new IPEndPoint(IPAddress.IPv6Loopback, port)) { ClusterIds = ["key"] };

    TableSeeds SeedsOf(string database, bool createsSchema = true)
    {
        if (createsSchema) ShopDb.Open(database).Dispose();
        var services = new ServiceCollection().AddDbContext<ShopDb>(options => ShopDb.Configure(options, database)).BuildServiceProvider();
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        return new TableSeeds(new HostTable(AppContexts.Of<ShopDb>(), scopes), time);
    }

    sealed class ManualTime : TimeProvider
    {
        long ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => ticks;

        public void Advance(TimeSpan span) => ticks += span.Ticks;
    }
}

public sealed class SqliteHostTableTests(Servers servers) : HostTableContract
{
    protected override Task<string> NewDatabaseAsync() => Task.FromResult(servers.NewSqlite());
}

[SystemTest]
public sealed class PostgresHostTableTests(Servers servers) : HostTableContract
{
    protected override Task<string> NewDatabaseAsync() => servers.NewPostgresAsync();
}
