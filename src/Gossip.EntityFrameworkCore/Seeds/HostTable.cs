using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore;

/// <param name="Heartbeat">Changes whenever the host reports. No clock is compared, so the hosts' clocks may differ.</param>
/// <param name="IsExpectedBack">The host has the cluster's voter list in a directory that outlasts it.</param>
sealed record HostRow(string Cluster, string Address, long Heartbeat, bool IsExpectedBack);

/// <summary>
/// The statements on the table <c>GossipHosts</c>. They are plain SQL on the context's connection, so the app's model and migrations
/// need no change, and its log gets no entry for each poll.
/// </summary>
sealed class HostTable(AppContexts contexts, IServiceScopeFactory scopes)
{
    public const string Name = "GossipHosts";

    const string Definition = "CREATE TABLE <table> (<Cluster> VARCHAR(32) NOT NULL, <Address> VARCHAR(64) NOT NULL, "
        + "<Name> VARCHAR(63) NOT NULL, <Heartbeat> BIGINT NOT NULL, <IsExpectedBack> INTEGER NOT NULL, "
        + "PRIMARY KEY (<Cluster>, <Address>))";

    const string Insert =
        "INSERT INTO <table> (<Cluster>, <Address>, <Name>, <Heartbeat>, <IsExpectedBack>) VALUES ({0}, {1}, {2}, {3}, {4})";

    const string Update = "UPDATE <table> SET <Name> = {2}, <Heartbeat> = {3}, <IsExpectedBack> = {4} " + OneRow;
    const string Select = "SELECT <Address>, <Heartbeat>, <IsExpectedBack> FROM <table> WHERE <Cluster> = {0} ORDER BY <Address>";
    const string Delete = "DELETE FROM <table> " + OneRow;
    const string OneRow = "WHERE <Cluster> = {0} AND <Address> = {1}";

    static readonly string[] Columns = ["Cluster", "Address", "Name", "Heartbeat", "IsExpectedBack"];

    /// <summary>Of this process's last write.</summary>
    long heartbeat;

    public override string ToString() => $"the table {Name} of {contexts.Type.Name}";

    /// <summary>Commits the host's row, and then reads those of its cluster. So of two hosts, at least one sees the other.</summary>
    /// <returns>The rows, and whether another process had written the host's row last.</returns>
    public Task<(List<HostRow> Rows, bool WasForeign)> ExchangeAsync(SeedHost host, CancellationToken cancel) => UseAsync(async context =>
    {
        var wasForeign = await WriteAsync(context, host, cancel);
        List<HostRow> rows = [];
        foreach (var cluster in host.ClusterIds)
        {
            await using var command = CommandOf(context, Select, [cluster]);
            await using var reader = await command.ExecuteReaderAsync(cancel);
            while (await reader.ReadAsync(cancel))
                rows.Add(new HostRow(cluster, reader.GetString(0), reader.GetInt64(1), IsExpectedBack: reader.GetInt32(2) != 0));
        }
        return (rows, wasForeign);
    }, cancel);

    /// <returns>False if its host has reported since the row was read.</returns>
    public Task<bool> DeleteAsync(HostRow row, CancellationToken cancel) => UseAsync(async context =>
        await ExecuteAsync(context, Delete + " AND <Heartbeat> = {2}", [row.Cluster, row.Address, row.Heartbeat], cancel) > 0, cancel);

    public Task DeleteAsync(SeedHost host, CancellationToken cancel) =>
        UseAsync(context => ExecuteAsync(context, Delete + " AND <Name> = {2}", [host.ClusterIds[0], $"{host.Address}", host.Name], cancel),
            cancel);

    /// <returns>Whether it has replaced a row that another process wrote.</returns>
    async Task<bool> WriteAsync(DbContext context, SeedHost host, CancellationToken cancel)
    {
        var previous = heartbeat;
        heartbeat = Random.Shared.NextInt64();
        var isExpectedBack = host is { IsExpectedBack: true, HasVoters: true };
        object[] row = [host.ClusterIds[0], $"{host.Address}", host.Name, heartbeat, isExpectedBack ? 1 : 0];
        try
        {
            if (await ExecuteAsync(context, Update + " AND <Heartbeat> = {5}", [.. row, previous], cancel) > 0) return false;
            if (await ExecuteAsync(context, Update, row, cancel) > 0) return true;
        }
        catch (DbException error) when (!error.IsTransient)
        {
            await CreateAsync(context, error, cancel);
        }
        await ExecuteAsync(context, Insert, row, cancel);
        return false;
    }

    /// <param name="cause">Why the table seems to be missing. Providers have no common code for that.</param>
    async Task CreateAsync(DbContext context, DbException cause, CancellationToken cancel)
    {
        // EnsureCreated leaves out the app's tables if the database has any table at all.
        if (context.Model.GetEntityTypes().Any() && !await context.GetService<IRelationalDatabaseCreator>().HasTablesAsync(cancel))
            throw new InvalidOperationException("the database is empty. The table is created once the app has migrated or created its own");
        try
        {
            await ExecuteAsync(context, Definition, [], cancel);
        }
        catch (DbException error)
        {
            throw new InvalidOperationException($"it can be neither written ({cause.Message}) nor created ({error.Message}). "
                + $"If this lasts, grant the app's user the rights, or run: {Translate(context, Definition)}", error);
        }
    }

    Task<T> UseAsync<T>(Func<DbContext, Task<T>> use, CancellationToken cancel) => contexts.UseAsync(scopes, async context =>
    {
        await context.Database.OpenConnectionAsync(cancel);
        try
        {
            return await use(context);
        }
        finally
        {
            await context.Database.CloseConnectionAsync();
        }
    });

    static async Task<int> ExecuteAsync(DbContext context, string statement, object[] values, CancellationToken cancel)
    {
        await using var command = CommandOf(context, statement, values);
        return await command.ExecuteNonQueryAsync(cancel);
    }

    static DbCommand CommandOf(DbContext context, string statement, object[] values)
    {
        var sql = context.GetService<ISqlGenerationHelper>();
        var command = context.Database.GetDbConnection().CreateCommand();
        List<object> placeholders = [];
        foreach (var value in values)
        {
            var name = $"host{placeholders.Count}";
            var parameter = command.CreateParameter();
            parameter.ParameterName = sql.GenerateParameterName(name);
            parameter.Value = value;
            command.Parameters.Add(parameter);
            placeholders.Add(sql.GenerateParameterNamePlaceholder(name));
        }
        command.CommandText = Translate(context, string.Format(CultureInfo.InvariantCulture, statement, [.. placeholders]));
        return command;
    }

    /// <summary>Quotes the names in angle brackets as the provider does.</summary>
    static string Translate(DbContext context, string statement)
    {
        var sql = context.GetService<ISqlGenerationHelper>();
        foreach (var column in Columns)
            statement = statement.Replace($"<{column}>", sql.DelimitIdentifier(column), StringComparison.Ordinal);
        return statement.Replace("<table>", sql.DelimitIdentifier(Name, context.Model.GetDefaultSchema()), StringComparison.Ordinal);
    }
}
