using Gossip.Adapters.Tests.Support;
using Gossip.Node.Tests.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Adapters.Tests.Outbox;

[SystemTest]
public sealed class OutboxHiLoTests(Servers servers) : Apps(Nodes.OnSockets)
{
    [Fact]
    public async Task Only_an_outbox_that_inherits_HiLo_is_reported()
    {
        var log = new LogCapture();
        var database = await servers.NewPostgresAsync();

        await StartAsync(1, (_, services) => services.AddSingleton<ILoggerFactory>(log)
            .AddDbContext<HiLoDb>(options => options.UseNpgsql(database)).AddGossipOutbox<HiLoDb>()
            .AddDbContext<ExemptDb>(options => options.UseNpgsql(database)).AddGossipOutbox<ExemptDb>());

        var warning = Assert.Single(log.Lines, line => line.Text.Contains("uses HiLo"));
        Assert.Contains(nameof(HiLoDb), warning.Text);
    }

    sealed class HiLoDb(DbContextOptions<HiLoDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.UseHiLo().AddGossipOutbox();
    }

    sealed class ExemptDb(DbContextOptions<ExemptDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.UseHiLo().AddGossipOutbox().Property(job => job.Sequence).UseIdentityColumn();
    }
}
