using Gossip.Core.Wire;
using Gossip.EntityFrameworkCore;
using Gossip.Node;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Gossip;

/// <summary>Sets up <see cref="IGossipOutbox"/>.</summary>
public static class GossipOutboxExtensions
{
    /// <summary>Adds <see cref="IGossipOutbox"/>, and a service that moves committed jobs from the database to their queues.</summary>
    /// <typeparam name="TContext">Registered as a service, a pool or a factory.</typeparam>
    /// <param name="pollInterval">
    /// How often to look for jobs that a failure has left behind: 5 s by default, and from 10 ms to a day. A commit needs no poll.
    /// </param>
    public static IServiceCollection AddGossipOutbox<TContext>(this IServiceCollection services, TimeSpan? pollInterval = null)
        where TContext : DbContext
    {
        var interval = pollInterval ?? TimeSpan.FromSeconds(5);
        ArgumentOutOfRangeException.ThrowIfLessThan(interval, TimeSpan.FromMilliseconds(10), nameof(pollInterval));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(interval, TimeSpan.FromDays(1), nameof(pollInterval));
        if (services.Any(service => service.ImplementationInstance is OutboxSource added && added.ContextType == typeof(TContext)))
            return services;

        var source = new OutboxSource(AppContexts.Of<TContext>(), interval);
        services.TryAddSingleton<IGossipOutbox, GossipOutbox>();
        return services.AddSingleton(source).AddSingleton<IHealthSource>(source.Health)
            .ConfigureDbContext<TContext>(options => options.AddInterceptors(source.Commits))
            .AddSingleton<IHostedService>(provider => ActivatorUtilities.CreateInstance<OutboxRelay>(provider, source));
    }

    /// <summary>Adds the table <c>GossipOutbox</c>. Call it in <c>OnModelCreating</c>, and add a migration.</summary>
    /// <returns>The entity, for another table name or schema.</returns>
    public static EntityTypeBuilder<OutboxJob> AddGossipOutbox(this ModelBuilder model)
    {
        var jobs = model.Entity<OutboxJob>().ToTable("GossipOutbox");
        jobs.HasKey(job => job.Sequence);
        jobs.HasIndex(job => new { job.Queue, job.Sequence });
        // An app's convention for the length of strings must not cut a payload.
        foreach (var text in jobs.Metadata.GetProperties().Where(property => property.ClrType == typeof(string)))
        {
            text.SetMaxLength(null);
            text.SetIsUnicode(true);
        }
        jobs.Property(job => job.Queue).HasMaxLength(Limits.Label);
        return jobs;
    }
}
