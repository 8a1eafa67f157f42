using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore;

/// <summary>The relay's queries. They run one at a time, so the relay takes one connection from the app's pool.</summary>
sealed class OutboxTable(OutboxSource source, IServiceScopeFactory scopes, TimeProvider time)
{
    /// <summary>At most 32 MiB of JSON.</summary>
    public const int BatchSize = 128;

    readonly SemaphoreSlim gate = new(1);

    /// <summary>Throws if the app is set up wrongly. It does not connect.</summary>
    public Task CheckAsync(CancellationToken cancel) => WithContextAsync(_ => Task.FromResult(true), cancel);

    /// <summary>Whether hosts number the rows from blocks of their own. Each provider has such an annotation under its name.</summary>
    public Task<bool> UsesHiLoAsync(CancellationToken cancel) => WithContextAsync(context =>
    {
        var sequence = context.Set<OutboxJob>().EntityType.GetProperty(nameof(OutboxJob.Sequence));
        return Task.FromResult(sequence.GetAnnotations().Any(annotation => $"{annotation.Value}" == "SequenceHiLo"
            && annotation.Name.EndsWith(":ValueGenerationStrategy", StringComparison.Ordinal)));
    }, cancel);

    public Task<List<string>> QueuesAsync(CancellationToken cancel) =>
        QueryAsync(jobs => jobs.Select(job => job.Queue).Distinct().ToListAsync(cancel), cancel);

    /// <summary>Always reads from the start: a cursor would pass a row that commits late, and break its key's order.</summary>
    /// <param name="skipped">These are left out, with all others of their keys.</param>
    public Task<List<OutboxJob>> OldestAsync(string queue, IReadOnlyList<(long Sequence, string? Key)> skipped, CancellationToken cancel)
    {
        var sequences = skipped.Select(job => job.Sequence).ToList();
        var keys = skipped.Select(job => job.Key).OfType<string>().ToList();
        return WithContextAsync(context => CommittedRows.ReadAsync(context, JobsOf(context)
            .Where(job => job.Queue == queue && !sequences.Contains(job.Sequence) && (job.Key == null || !keys.Contains(job.Key)))
            .OrderBy(job => job.Sequence).Take(BatchSize), cancel), cancel);
    }

    public Task DeleteAsync(List<long> sequences, CancellationToken cancel) =>
        QueryAsync(jobs => jobs.Where(job => sequences.Contains(job.Sequence)).ExecuteDeleteAsync(cancel), cancel);

    public Task SetErrorAsync(List<long> sequences, string error, CancellationToken cancel) => QueryAsync(jobs => jobs
        .Where(job => sequences.Contains(job.Sequence)).ExecuteUpdateAsync(row => row.SetProperty(job => job.Error, error), cancel),
        cancel);

    Task<T> QueryAsync<T>(Func<IQueryable<OutboxJob>, Task<T>> query, CancellationToken cancel) =>
        WithContextAsync(context => query(JobsOf(context)), cancel);

    static IQueryable<OutboxJob> JobsOf(DbContext context) => context.Set<OutboxJob>().IgnoreQueryFilters().AsNoTracking();

    async Task<T> WithContextAsync<T>(Func<DbContext, Task<T>> use, CancellationToken cancel)
    {
        await gate.WaitAsync(cancel);
        try
        {
            source.Health.SetQueryStart(time.GetTimestamp());
            return await source.Contexts.UseAsync(scopes, context =>
            {
                source.Location = OutboxLocation.Of(context);
                return use(context);
            });
        }
        finally
        {
            source.Health.SetQueryStart(null);
            gate.Release();
        }
    }
}
