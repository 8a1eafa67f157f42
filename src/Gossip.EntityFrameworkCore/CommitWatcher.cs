using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.EntityFrameworkCore;

/// <summary>Wakes the relay when jobs may have been committed. Only latency depends on it: the relay also polls.</summary>
sealed class CommitWatcher : DbTransactionInterceptor, ISaveChangesInterceptor
{
    readonly ConditionalWeakTable<DbContext, object?> withJobs = [];

    public event Action? Committed;

    public static Transaction? AmbientOf(DbContext context) => context.Database.GetEnlistedTransaction() ?? Transaction.Current;

    /// <summary>The context has a job that is not committed yet.</summary>
    public void Watch(DbContext context) => withJobs.AddOrUpdate(context, null);

    /// <summary>The context has written its jobs, within a transaction or not.</summary>
    public void OnWritten(DbContext? context)
    {
        if (context is null || context.Database.CurrentTransaction is not null || !withJobs.Remove(context)) return;
        if (AmbientOf(context) is { } ambient) ambient.TransactionCompleted += (_, _) => Committed?.Invoke();
        else Committed?.Invoke();
    }

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        OnWritten(eventData.Context);
        return result;
    }

    public ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken) =>
        new(SavedChanges(eventData, result));

    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (eventData.Context is { } context && withJobs.Remove(context)) Committed?.Invoke();
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }
}
