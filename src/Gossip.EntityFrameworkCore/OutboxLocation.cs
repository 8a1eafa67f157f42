using System.Data.Common;
using System.Net;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Names an outbox's server, database and table, without credentials, and alike for every spelling of a connection string. Providers
/// rewrite the string when a connection opens, so even one context has several.
/// </summary>
static class OutboxLocation
{
    const StringSplitOptions Trimmed = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    /// <summary>Null if the context has no connection string yet.</summary>
    public static string? Of(DbContext context)
    {
        var entity = context.Model.FindEntityType(typeof(OutboxJob)) ?? throw new InvalidOperationException(
            $"{context.GetType().Name} has no outbox table. Call AddGossipOutbox() in its OnModelCreating, and add a migration.");
        var connection = context.Database.GetDbConnection();
        return string.IsNullOrEmpty(connection.ConnectionString) ? null
            : $"{Of(DatabaseKinds.Of(context), connection.ConnectionString, connection.Database)}/{entity.GetSchemaQualifiedTableName()}";
    }

    /// <param name="database">The connection's current one.</param>
    public static string Of(DatabaseKind kind, string connectionString, string? database)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connectionString };
        var server = Find(settings, "Host", "Server", "DataSource", "Address", "Addr", "NetworkAddress", "Filename") ?? "";
        var port = Find(settings, "Port");
        return kind switch
        {
            DatabaseKind.Sqlite => FileOf(server),
            DatabaseKind.PostgreSql => $"{HostsOf(server, port ?? "5432")}/{database}{SchemasOf(Find(settings, "SearchPath") ?? "")}",
            DatabaseKind.MySql => $"{HostsOf(server, port ?? "3306")}/{database}",
            // Only an open connection knows the login's default database.
            DatabaseKind.SqlServer => $"{SqlServerOf(server)}/{(Find(settings, "Database", "InitialCatalog") is null ? "" : database)}",
            _ => $"{server}:{port}/{database}",
        };
    }

    /// <summary>Of several synonyms, the last counts.</summary>
    static string? Find(DbConnectionStringBuilder settings, params string[] synonyms) => settings.Keys.Cast<string>()
        .Where(key => synonyms.Contains(key.Replace(" ", "", StringComparison.Ordinal), StringComparer.OrdinalIgnoreCase))
        .Select(key => $"{settings[key]}").LastOrDefault();

    /// <summary>A list of servers for failover, in any order. Each may have its own port.</summary>
    static string HostsOf(string list, string port) => string.Join(',', list.Split(',', StringSplitOptions.TrimEntries).Select(host =>
    {
        var colon = host.LastIndexOf(':');
        // An IPv6 address has a port only behind brackets.
        var hasPort = colon > 0 && (host[colon - 1] == ']' || host.IndexOf(':', StringComparison.Ordinal) == colon);
        return hasPort ? EndpointOf(host[..colon], host[(colon + 1)..]) : EndpointOf(host, port);
    }).Order(StringComparer.Ordinal));

    /// <summary>Reads <c>[tcp:]host[\instance][,port]</c>. A port takes the place of the instance.</summary>
    static string SqlServerOf(string server)
    {
        var address = WithoutPrefix(server, "tcp:").Split(',', 2, StringSplitOptions.TrimEntries);
        var name = address[0].Split('\\', 2);
        return EndpointOf(name[0], address.ElementAtOrDefault(1) ?? name.ElementAtOrDefault(1) ?? "1433");
    }

    static string EndpointOf(string host, string port)
    {
        var name = host.Trim('[', ']').TrimEnd('.', '/').ToLowerInvariant();
        if (IPAddress.TryParse(name, out var address)) name = address.ToString();
        return $"{(name is "" or "(local)" or "127.0.0.1" or "::1" ? "localhost" : name)}:{port.TrimStart('0')}";
    }

    static string SchemasOf(string searchPath) => string.Join(',', searchPath.Split(',', Trimmed).Select(name => name.Trim('"'))) switch
    {
        "" or "public" or "$user,public" => "",
        var schemas => $"/{schemas}",
    };

    static string FileOf(string source)
    {
        if (WithoutPrefix(source, "file:") is var uri && uri != source)
            source = Uri.TryCreate(source, UriKind.Absolute, out var full) ? full.LocalPath : Uri.UnescapeDataString(uri.Split('?')[0]);
        if (source is "" or ":memory:") return source;
        var directory = AppDomain.CurrentDomain.GetData("DataDirectory") as string ?? "";
        return Path.GetFullPath(Path.Combine(directory, WithoutPrefix(source, "|DataDirectory|")));
    }

    static string WithoutPrefix(string text, string prefix) =>
        text.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? text[prefix.Length..] : text;
}
