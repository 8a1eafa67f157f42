using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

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
        services.AddOptions<GossipOptions>().Configure<IServiceScopeFactory>((options, scopes) =>
            options.SeedSource = new TableSeeds(new HostTable(AppContexts.Of<TContext>(), scopes), TimeProvider.System));
        return services;
    }
}
