using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>Commits all the time, and remembers what PostgreSQL acknowledged. After an error it connects to the next address.</summary>
sealed class OrderClient : IAsyncDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3), Pause = TimeSpan.FromMilliseconds(20);

    readonly Shop shop;
    readonly string[] addresses;
    readonly ConcurrentQueue<int> acknowledged = [];
    readonly CancellationTokenSource stop = new();
    Task running = Task.CompletedTask;
    int lastId, connections;
    long committedAt = Stopwatch.GetTimestamp();

    OrderClient(Shop shop, string[] addresses) => (this.shop, this.addresses) = (shop, addresses);

    public int Commits => acknowledged.Count;
    public int[] Acknowledged => [.. acknowledged];
    public TimeSpan SinceCommit => Stopwatch.GetElapsedTime(Volatile.Read(ref committedAt));

    /// <summary>After a restore: of the rows so far, only these must exist.</summary>
    public void Expect(int[] ids)
    {
        acknowledged.Clear();
        foreach (var id in ids) acknowledged.Enqueue(id);
    }

    public static async Task<OrderClient> StartAsync(Shop shop, params string[] addresses)
    {
        var client = new OrderClient(shop, addresses);
        await client.QueryAsync("CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY, changes int, note text)");
        client.running = Task.WhenAll(Task.Run(client.RunAsync), Task.Run(client.RunAsync));
        return client;
    }

    /// <summary>Until commits that began after this call are acknowledged.</summary>
    public async Task UntilCommittingAsync()
    {
        var next = Volatile.Read(ref lastId) + 10;
        await Shop.UntilAsync("the database commits", () => Task.FromResult(acknowledged.Any(id => id > next)));
    }

    public async Task CheckRowsAsync()
    {
        int[] expected = [.. acknowledged];
        var rows = await QueryAsync("SELECT id FROM orders WHERE note = repeat(md5(id::text), 10)");
        Assert.Empty(expected.Except(rows.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(id => int.Parse(id, CultureInfo.InvariantCulture))));
    }

    public async Task<string> QueryAsync(string sql)
    {
        var result = "";
        await Shop.UntilAsync($"the database answers {sql}", async () =>
        {
            result = await shop.OutsideAsync(["timeout", "30", .. Psql(), "-c", sql]);
            return true;
        });
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running;
    }

    string[] Psql() =>
    [
        $"{DatabaseImages.Postgres}/bin/psql", "-XqAt", "-v", "ON_ERROR_STOP=1",
        $"host={addresses[Interlocked.Increment(ref connections) % addresses.Length]} "
        + "user=postgres password=secret dbname=shop connect_timeout=2",
    ];

    async Task RunAsync()
    {
        while (!stop.IsCancellationRequested)
        {
            using var psql = TestProcess.Start(new ProcessStartInfo(shop.Link.EnterOutside[0], [.. shop.Link.EnterOutside[1..], .. Psql()])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            try
            {
                while (!stop.IsCancellationRequested && await CommitAsync(psql)) await Task.Delay(Pause);
            }
            catch (Exception lost) when (lost is IOException or TimeoutException)
            {
                // Its outcome is unknown, so it is not counted.
            }
            psql.Kill();
            await Task.Delay(10 * Pause);
        }
    }

    /// <summary>It also changes an old row, so that pages all over the volume are written. psql echoes only after the commit.</summary>
    async Task<bool> CommitAsync(Process psql)
    {
        var id = Interlocked.Increment(ref lastId);
        await psql.StandardInput.WriteLineAsync(
            $"WITH old AS (UPDATE orders SET changes = changes + 1 WHERE id = {Random.Shared.Next(id)}) "
            + $"INSERT INTO orders VALUES ({id}, 0, repeat(md5('{id}'), 10));\n\\echo {id}");
        if (await psql.StandardOutput.ReadLineAsync().WaitAsync(Timeout) != $"{id}") return false;
        acknowledged.Enqueue(id);
        Volatile.Write(ref committedAt, Stopwatch.GetTimestamp());
        return true;
    }
}
