using Gossip.EntityFrameworkCore;

namespace Gossip.Adapters.Tests.Outbox;

public sealed class OutboxLocationTests
{
    [Theory]
    [InlineData("PostgreSql", "Host=db", "Server=DB;Port=5432;Password=x", "port=5432; host = 'db'", "Host=db:5432;Search Path=public")]
    [InlineData("PostgreSql", "Host=a,b;Port=6432;SearchPath=x,y", "Server=b:6432, a:6432;Search Path=x, y")]
    [InlineData("PostgreSql", "Host=localhost", "Host=127.0.0.1", "Host=::1", "Host=[::1]:5432")]
    [InlineData("SqlServer", "Server=db;Database=shop", "Data Source=tcp:db,1433;Initial Catalog=shop", "Addr=db, 1433;database=shop")]
    [InlineData("SqlServer", @"Server=.\express", @"Address=(local)\express", @"Network Address=localhost\express")]
    [InlineData("MySql", "Server=db", "Host=db;Port=3306", "Data Source=db", "DataSource=db", "Address=db", "Network Address=db")]
    [InlineData("Sqlite", "Data Source=a.db", "Filename=./a.db", "DataSource=file:a.db?cache=shared", "Data Source=|DataDirectory|a.db")]
    [InlineData("Sqlite", "Data Source=/data/a b.db", "Data Source=file:///data/a%20b.db?mode=rw", "Data Source=file:/data/a b.db")]
    public void Spellings_of_one_database_are_equal(string kind, params string[] spellings) => Assert.Single(LocationsOf(kind, spellings));

    [Theory]
    [InlineData("PostgreSql", "Host=a", "Server=b", "Host=a;Port=5433", "Host=a:5434", "Host=a;Search Path=tenant")]
    [InlineData("SqlServer", "Addr=a", "Addr=b", "Server=a,1434", @"Server=a\one", @"Server=a\two", "Server=a;Database=shop")]
    [InlineData("MySql", "Address=a", "Address=b", "Server=a;Port=3307")]
    [InlineData("Sqlite", "Filename=a.db", "Filename=b.db", "Filename=old/a.db", "Filename=:memory:")]
    public void Other_databases_differ(string kind, params string[] others) => Assert.Equal(others.Length, LocationsOf(kind, others).Count);

    [Fact]
    public void The_default_database_of_a_login_is_the_same_before_and_after_opening() => Assert.Equal(
        OutboxLocation.Of(DatabaseKind.SqlServer, "Server=db", ""), OutboxLocation.Of(DatabaseKind.SqlServer, "Server=db", "master"));

    static HashSet<string> LocationsOf(string kind, string[] texts) =>
        [.. texts.Select(text => OutboxLocation.Of(Enum.Parse<DatabaseKind>(kind), text, "shop"))];
}
