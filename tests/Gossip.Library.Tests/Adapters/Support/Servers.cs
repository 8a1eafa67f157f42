using System.Diagnostics;
using Gossip.Adapters.Tests.Support;
using Npgsql;

[assembly: AssemblyFixture(typeof(Servers))]

namespace Gossip.Adapters.Tests.Support;

/// <summary>PostgreSQL and Redis, each started at its first use, on a Unix socket. The methods return connection strings.</summary>
public sealed class Servers : IAsyncDisposable
{
    const string Redis = "/usr/bin/redis-server";

    static readonly string Postgres =
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_POSTGRES") ?? "/opt/gossip-tools/postgres", "bin");

    readonly string directory = Directory.CreateTempSubdirectory("gossip-adapters-").FullName;
    readonly Lazy<Task> postgres;
    readonly Lazy<Process> redis;

    public Servers()
    {
        postgres = new(StartPostgresAsync);
        redis = new(() => Process.Start(Redis, ["--port", "0", "--unixsocket", RedisSocket, "--dir", directory, "--logfile", "redis.log"]));
    }

    string RedisSocket => Path.Combine(directory, "redis.sock");

    public string NewPath() => Path.Combine(directory, $"{Guid.NewGuid():N}");

    public string NewSqlite() => $"Data Source={NewPath()};Pooling=false";

    public async Task<string> NewPostgresAsync()
    {
        Assert.SkipUnless(Directory.Exists(Postgres), "PostgreSQL is missing: run scripts/install-test-tools");
        await postgres.Value;
        var server = $"Host={directory};Username=postgres";
        var name = $"test{Guid.NewGuid():N}";
        await ExecuteAsync(server, $"CREATE DATABASE {name}");
        return $"{server};Database={name}";
    }

    public async Task<string> RedisAsync()
    {
        Assert.SkipUnless(File.Exists(Redis), "redis-server is missing: run scripts/install-test-tools");
        await Apps.PollAsync(() => !redis.Value.HasExited && File.Exists(RedisSocket));
        return $"!{RedisSocket},channelPrefix={Guid.NewGuid():N},connectTimeout=60000,asyncTimeout=60000";
    }

    public static async Task ExecuteAsync(string database, string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await source.CreateCommand(sql).ExecuteNonQueryAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (redis.IsValueCreated)
        {
            redis.Value.Kill();
            await redis.Value.WaitForExitAsync();
        }
        if (postgres.IsValueCreated) await ControlAsync("stop", "-m", "immediate");
        Directory.Delete(directory, recursive: true);
    }

    async Task StartPostgresAsync()
    {
        if (Environment.IsPrivilegedProcess) await Process.Start("chown", ["nobody", directory]).WaitForExitAsync();
        await ControlAsync("init", "-o", "--no-sync -A trust -U postgres -E UTF8 --locale C");
        await ControlAsync("start", "-l", "postgres.log", "-o", $"-F -N 300 -h '' -k {directory}");
    }

    async Task ControlAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(Postgres, "pg_ctl"), [.. arguments, "-s", "-D", "postgres"])
        {
            WorkingDirectory = directory,
            UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // PostgreSQL does not run as root.
        };
        using var process = Process.Start(start)!;
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }
}
