using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Gossip.Bench.Peers.Kubernetes;
using Gossip.Bench.Peers.Machines;
using Npgsql;

namespace Gossip.Bench.Peers.Volumes;

/// <summary>A client of a PostgreSQL server that answers at one port of the machines. It remembers the acknowledged commits.</summary>
sealed class Database(string programs, int port)
{
    const string Server = """
        as="setpriv --reuid nobody --regid nogroup --clear-groups" PGDATA=$1/data
        export PGDATA
        cd /
        if [ ! -e $PGDATA ]; then
          install -d -o nobody $PGDATA
          $as "$0/initdb" --username bench --auth trust --no-locale --no-sync
          echo 'host all all all trust' >>$PGDATA/pg_hba.conf
          sync -f $PGDATA
        fi
        rm -f $PGDATA/postmaster.pid
        exec $as "$0/postgres" -c listen_addresses='*' -c unix_socket_directories=
        """;

    readonly ConcurrentQueue<int> acknowledged = [];
    int lastId;

    /// <summary>Runs the server with default settings, on port 5432. Add the volume's directory.</summary>
    public static string[] Command(string programs) => ["sh", "-ec", Server, programs];

    /// <returns>The own address of the server that answers through this machine.</returns>
    public async Task<string> ServerAsync(int machine) => (string)(await QueryAsync(machine, "SELECT host(inet_server_addr())"))!;

    /// <summary>Ends the server's machine while a client commits. Fails if an acknowledged commit is missing afterwards.</summary>
    /// <param name="shutDown">Shuts the machine down in order; null to unplug it.</param>
    /// <returns>The seconds from the cut, or from the beginning of the shutdown, until the next server's first commit.</returns>
    public async Task<double> FailOverAsync(int machine, int survivor, Func<Task>? shutDown = null)
    {
        await QueryAsync(machine, "CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY)");
        var server = await ServerAsync(machine);
        var load = TryAsync(machine, async connection =>
        {
            while (true) await CommitAsync(connection);
        });
        await Task.Delay(TimeSpan.FromSeconds(2 + Random.Shared.NextDouble())); // at any point of a heartbeat period
        if (load.IsCompleted) throw new IOException("the database failed before its machine was unplugged");
        if (shutDown is null) await MachineScript.PlugAsync(machine, isIn: false);
        var clock = Stopwatch.StartNew();
        var shutdown = shutDown?.Invoke() ?? Task.CompletedTask;

        // The attempts overlap, so that one that hangs adds nothing to the time.
        List<Task<bool>> attempts = [];
        await Cluster.UntilAsync("the database commits again", () =>
        {
            if (attempts.Exists(attempt => attempt is { IsCompletedSuccessfully: true, Result: true })) return Task.FromResult(true);
            attempts.Add(TryAsync(survivor, async connection =>
            {
                // During a shutdown, the old server still commits for a moment.
                if (await CommitAsync(connection) == server) throw new NpgsqlException("the old server has answered");
            }));
            return Task.FromResult(false);
        }, everyMilliseconds: 100);
        var seconds = clock.Elapsed.TotalSeconds;
        await Task.WhenAll([load, shutdown, .. attempts]);
        if (await ServerAsync(survivor) == server) throw new IOException("the database was not on the unplugged machine");
        await CheckRowsAsync(survivor);
        return seconds;
    }

    /// <returns>What it prints.</returns>
    public async Task<string> PgbenchAsync(int machine, params string[] args)
    {
        string[] all = [.. args, "--host", $"10.0.0.{machine}", "--port", $"{port}", "--username", "bench", "postgres"];
        var start = new ProcessStartInfo(Path.Combine(programs, "pgbench"), all)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        using var pgbench = Process.Start(start)!;
        var output = await Task.WhenAll(pgbench.StandardOutput.ReadToEndAsync(), pgbench.StandardError.ReadToEndAsync());
        await pgbench.WaitForExitAsync();
        return pgbench.ExitCode == 0 ? output[0] : throw new IOException($"pgbench failed: {output[1]}");
    }

    /// <returns>Transactions a second.</returns>
    public async Task<double> RateAsync(int machine, int seconds) => double.Parse(
        (await PgbenchAsync(machine, "-N", "-c", "4", "-T", $"{seconds}")).Split("tps = ")[1].Split(' ')[0], CultureInfo.InvariantCulture);

    async Task CheckRowsAsync(int machine)
    {
        var rows = (int[])(await QueryAsync(machine, "SELECT array_agg(id) FROM orders"))!;
        var missing = acknowledged.Except(rows).Count();
        var summary = $"{missing:N0} of {acknowledged.Count:N0} acknowledged commits are missing";
        if (missing > 0) throw new IOException(summary);
        Console.Error.WriteLine(summary);
    }

    async Task<object?> QueryAsync(int machine, string sql)
    {
        object? result = null;
        await Cluster.UntilAsync($"the database answers {sql}", () =>
            TryAsync(machine, async connection => result = await ExecuteAsync(connection, sql)));
        return result;
    }

    /// <returns>The server's own address.</returns>
    async Task<string> CommitAsync(NpgsqlConnection connection)
    {
        var id = Interlocked.Increment(ref lastId);
        var server = await ExecuteAsync(connection, $"INSERT INTO orders VALUES ({id}) RETURNING host(inet_server_addr())");
        acknowledged.Enqueue(id);
        return (string)server!;
    }

    static async Task<object?> ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    async Task<bool> TryAsync(int machine, Func<NpgsqlConnection, Task> use)
    {
        try
        {
            await using var connection = new NpgsqlConnection(
                $"Host=10.0.0.{machine};Port={port};Username=bench;Database=postgres;SSL Mode=Disable;GSS Encryption Mode=Disable;"
                + "Pooling=false;Timeout=2;Command Timeout=5;Cancellation Timeout=-1");
            await connection.OpenAsync();
            await use(connection);
            return true;
        }
        catch (Exception error) when (error is NpgsqlException or TimeoutException)
        {
            return false;
        }
    }
}
