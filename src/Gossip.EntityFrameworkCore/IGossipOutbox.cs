using Microsoft.EntityFrameworkCore;

namespace Gossip;

/// <summary>Enqueues jobs through the app's database: a commit runs them at least once, and a rollback never does. Thread-safe.</summary>
public interface IGossipOutbox
{
    /// <summary>
    /// Adds a job to the context's explicit or ambient transaction. If there is none, the next <c>SaveChanges</c> stores the job with the
    /// other changes.
    /// </summary>
    /// <param name="item">Serialized now, to at most 256 KiB.</param>
    /// <param name="options">A delay counts from this call. <c>After</c> is not supported.</param>
    /// <returns>The job's id. Its queue knows it shortly after the commit.</returns>
    /// <exception cref="ArgumentException">The queue's name or an option is invalid.</exception>
    /// <exception cref="QueueException">The item is too large.</exception>
    Task<string> EnqueueAsync<TItem>(
        DbContext context, string queue, TItem item, EnqueueOptions? options = null, CancellationToken cancel = default);

    /// <inheritdoc cref="EnqueueAsync"/>
    string Enqueue<TItem>(DbContext context, string queue, TItem item, EnqueueOptions? options = null);
}
