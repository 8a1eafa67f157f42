using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore;

/// <summary>Creates the app's contexts of one type for background work, however the app has registered them.</summary>
/// <param name="FromFactory">Returns null if the app has registered no factory.</param>
sealed record AppContexts(Type Type, Func<IServiceProvider, DbContext?> FromFactory)
{
    public static AppContexts Of<TContext>() where TContext : DbContext =>
        new(typeof(TContext), scope => scope.GetService<IDbContextFactory<TContext>>()?.CreateDbContext());

    public async Task<T> UseAsync<T>(IServiceScopeFactory scopes, Func<DbContext, Task<T>> use)
    {
        // The host may have been started within one of the app's transactions.
        using var outside = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        await using var scope = scopes.CreateAsyncScope();
        await using var created = FromFactory(scope.ServiceProvider);
        return await use(created ?? (DbContext)scope.ServiceProvider.GetRequiredService(Type));
    }
}
