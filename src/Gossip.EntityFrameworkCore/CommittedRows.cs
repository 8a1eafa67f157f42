using System.Data;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Reads only committed rows, whatever isolation level the app has left on a pooled connection or made the default.</summary>
static class CommittedRows
{
    public static Task<List<OutboxJob>> ReadAsync(DbContext context, IQueryable<OutboxJob> query, CancellationToken cancel) =>
        context.Database.CreateExecutionStrategy().ExecuteAsync(
            token => DatabaseKinds.Of(context) == DatabaseKind.Sqlite
                ? ReadSqliteAsync(context, query, token)
                : ReadInTransactionAsync(context, query, token),
            cancel);

    static async Task<List<OutboxJob>> ReadInTransactionAsync(DbContext context, IQueryable<OutboxJob> query, CancellationToken cancel)
    {
        await using var transaction = await context.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted, cancel);
        var rows = await query.ToListAsync(cancel);
        await transaction.CommitAsync(cancel);
        return rows;
    }

    /// <summary>A transaction would take SQLite's only write lock.</summary>
    static async Task<List<OutboxJob>> ReadSqliteAsync(DbContext context, IQueryable<OutboxJob> query, CancellationToken cancel)
    {
        await context.Database.OpenConnectionAsync(cancel);
        try
        {
            await using var command = context.Database.GetDbConnection().CreateCommand();
            // Tests often give all contexts one connection, which sees its own open transaction. The commit wakes the relay again.
            if (command.Transaction is not null) return [];
            command.CommandText = "PRAGMA read_uncommitted = 0";
            await command.ExecuteNonQueryAsync(cancel);
            return await query.ToListAsync(cancel);
        }
        finally
        {
            await context.Database.CloseConnectionAsync();
        }
    }
}
