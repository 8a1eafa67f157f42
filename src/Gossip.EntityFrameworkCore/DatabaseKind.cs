using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

enum DatabaseKind { Other, PostgreSql, SqlServer, MySql, Sqlite }

static class DatabaseKinds
{
    /// <summary>By the provider's name, because this package depends on no provider.</summary>
    public static DatabaseKind Of(DbContext context) => Array.Find(
        Enum.GetValues<DatabaseKind>(), kind => context.Database.ProviderName!.Contains($"{kind}", StringComparison.OrdinalIgnoreCase));
}
