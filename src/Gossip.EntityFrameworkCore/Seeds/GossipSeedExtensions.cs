using Gossip.EntityFrameworkCore;
using Gossip.Node;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip;

/// <summary>Lets hosts meet through the app's database.</summary>
public static class GossipSeedExtensions
{
    /// <summary>
    /// Makes the table <c>GossipHosts</c> the <see cref="GossipOptions.SeedSource"/>. The first host creates it, so it needs no migration.
    /// </summary>
    /// <typeparam name="TContext">Registered as a service, a pool or a factory.</typeparam>
    public static IServiceCollection AddGossipSeeds<TContext>(this IServiceCollection services) where TContext : DbContext
    {
        services.AddOptions<GossipOptions>().Configure<IServiceProvider>((options, provider) =>
        {
            var started = provider.GetService<IHostApplicationLifetime>()?.ApplicationStarted ?? new CancellationToken(canceled: true);
            var contexts = AppContexts.Of<TContext>();
            var table = new HostTable(contexts, provider.GetRequiredService<IServiceScopeFactory>(), started);
            options.SeedSource = new TableSeeds(table, TimeProvider.System);
        });
        return services;
    }
}
