using System.Text.Json.Nodes;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// Stand-ins for the official postgres and redis images, since the tests have no registry. The servers are real. The entry points do
/// what the images' documentation says of the variables, the arguments and the user.
/// </summary>
static class DatabaseImages
{
    const string Busybox = "/bin/busybox", Perl = "/usr/bin/perl", Redis = "/usr/bin/redis-server", RedisClient = "/usr/bin/redis-cli";

    const string PostgresEntry = """
        #!/bin/sh -e
        if [ "$(id -u)" = 0 ]; then
          mkdir -p "$PGDATA"; chown -R nobody "$PGDATA"; chmod 700 "$PGDATA"
          exec su -p nobody -c 'exec "$0" "$@"' -- "$0" "$@"
        fi
        if [ ! -s "$PGDATA/PG_VERSION" ]; then
          echo "${POSTGRES_PASSWORD:?}" > /tmp/password
          initdb --no-sync $POSTGRES_INITDB_ARGS --username="$POSTGRES_USER" --pwfile=/tmp/password
          echo "host all all all scram-sha-256" >> "$PGDATA/pg_hba.conf"
          echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
          pg_ctl -o "-c listen_addresses='' -c fsync=off" --wait start
          psql --username="$POSTGRES_USER" --dbname=postgres -c "CREATE DATABASE \"$POSTGRES_DB\""
          pg_ctl --mode=fast --wait stop
          sync -f "$PGDATA"
        fi
        exec "$@"
        """;

    const string RedisEntry = """
        #!/bin/sh -e
        chown -R nobody .
        exec su -p nobody -c 'exec "$0" "$@"' -- "$@"
        """;

    public static readonly string Postgres = Environment.GetEnvironmentVariable("GOSSIP_POSTGRES") ?? "/opt/gossip-tools/postgres";

    public static string? Obstacle { get; } =
        Array.Find([Busybox, Perl, Redis, RedisClient, $"{Postgres}/bin/postgres"], program => !File.Exists(program)) is { } missing
            ? $"needs {missing}: see scripts/install-test-tools"
            : null;

    static readonly (string, string, string[]) Tools = ("bin", Busybox, ["sh", "id", "mkdir", "chown", "chmod", "su", "grep", "sync"]);

    /// <param name="folder">For the entry points, which are at the same path in the images.</param>
    public static async Task ImportAsync(DockerEngine engine, string folder)
    {
        var (postgresEntry, redisEntry) = (Path.Combine(folder, "postgres-entry"), Path.Combine(folder, "redis-entry"));
        await File.WriteAllTextAsync(redisEntry, RedisEntry);
        using (var tree = await PostgresTreeAsync(postgresEntry))
            await engine.Client.ImportAsync(
                "postgres:17", tree, $"ENTRYPOINT [\"{postgresEntry}\"]", "CMD [\"postgres\"]", $"ENV PATH={Postgres}/bin:/usr/bin:/bin");
        using (var tree = await TestImage.TreeAsync([Busybox, Redis, RedisClient, redisEntry], Tools))
            await engine.Client.ImportAsync(
                "redis:7.2", tree, $"ENTRYPOINT [\"{redisEntry}\"]", "CMD [\"redis-server\"]", "ENV PATH=/usr/bin:/bin", "WORKDIR /data");
    }

    /// <summary>As an archive for <c>gossip image push</c>.</summary>
    public static async Task WritePostgresAsync(string path)
    {
        var entry = Path.Combine(Path.GetDirectoryName(path)!, "postgres-entry");
        using var tree = await PostgresTreeAsync(entry);
        var settings = new JsonObject
        {
            ["Entrypoint"] = new JsonArray(entry),
            ["Cmd"] = new JsonArray("postgres"),
            ["StopSignal"] = "SIGINT",
            ["Env"] = new JsonArray($"PATH={Postgres}/bin:/usr/bin:/bin", "PGDATA=/var/lib/postgresql/data", "POSTGRES_USER=postgres"),
        };
        await BoxImage.WriteAsync(path, "postgres:17", settings, tree.ToArray());
    }

    static async Task<MemoryStream> PostgresTreeAsync(string entry)
    {
        await File.WriteAllTextAsync(entry, PostgresEntry);
        string[] programs =
            ["bin/postgres", "bin/initdb", "bin/pg_ctl", "bin/psql", "bin/pg_isready", "lib/plpgsql.so", "lib/dict_snowball.so"];
        var perlModules = (await Command.OkAsync(Perl, "-e", "print grep /perl-base/, @INC")).Trim();
        string[] files =
        [
            .. programs.Select(each => $"{Postgres}/{each}"),
            .. Directory.GetFiles($"{Postgres}/share"), .. Directory.GetFiles($"{Postgres}/share/extension", "plpgsql*"),
            $"{Postgres}/share/timezonesets/Default", $"{Postgres}/share/tsearch_data/english.stop", $"{Postgres}/share/zoneinfo/UTC",
            .. Directory.GetFiles(perlModules, "*", SearchOption.AllDirectories)
                .Where(file => !file.Contains("/unicore/", StringComparison.Ordinal)),
        ];
        return await TestImage.TreeAsync([Busybox, Perl, entry, .. files], Tools);
    }
}
