using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Gossip.Cli.Demo;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Gossip.Bench.Peers.Instances;

/// <summary>
/// One of three hosts starts instances, or activates Orleans grains that each store their argument in PostgreSQL. The time runs until
/// all are stored and their code has begun. The second batch shows the same without most of the JIT compiler's work.
/// </summary>
static class InstanceBench
{
    const int Callers = 256;

    static int started;

    public static void CountStart() => Interlocked.Increment(ref started);

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var ours = await MeasureAsync(run, await run.StartAllAsync("gossip-instances", GossipHosts.Arguments(run)));

        var database = Postgres.Start(run);
        await using (var source = NpgsqlDataSource.Create(database))
            await source.CreateCommand("create table cameras (key text primary key, argument text)").ExecuteNonQueryAsync();
        var ports = FreePorts.Take(BenchRun.Hosts);
        var silos = await run.StartAllAsync("orleans-grains", ports.Select(port => (string[])[$"{port}", $"{ports[0]}", database]));
        var theirs = await MeasureAsync(run, silos);

        const string Peer = "Orleans with PostgreSQL";
        return
        [
            new($"Instances: {run.Options.Instances:N0} stored and started", "s", ours[0], new Result(Peer, theirs[0])),
            new("Instances: as many again", "s", ours[1], new Result(Peer, theirs[1])),
        ];
    }

    public static async Task RunGossipHostAsync(string[] args)
    {
        using var host = await GossipHosts.StartAsync(args, gossip => gossip.AddInstances<Camera>("camera", (_, _, stop) =>
        {
            CountStart();
            return Task.Delay(Timeout.Infinite, stop);
        }));
        var instances = host.Services.GetRequiredService<IGossipInstances>();
        await ServeAsync((key, camera) => instances.StartAsync("camera", key, camera));
    }

    public static async Task RunOrleansHostAsync(string[] args)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(NpgsqlDataSource.Create(args[2]));
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(int.Parse(args[0]), gatewayPort: 0, new IPEndPoint(IPAddress.Loopback, int.Parse(args[1]))));
        using var host = builder.Build();
        await host.StartAsync();
        var membership = host.Services.GetRequiredService<IClusterMembershipService>();
        while (membership.CurrentSnapshot.Members.Values.Count(member => member.Status == SiloStatus.Active) < BenchRun.Hosts)
            await Task.Delay(100);
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        await ServeAsync((key, camera) => grains.GetGrain<ICameraGrain>(key).StartAsync(JsonSerializer.Serialize(camera)));
    }

    static Task ServeAsync(Func<string, Camera, Task> start) => HostProcess.ServeAsync(async command =>
    {
        if (command is ["start", var from, var to])
            await Parallel.ForAsync(int.Parse(from), int.Parse(to), new ParallelOptions { MaxDegreeOfParallelism = Callers },
                async (number, _) => await start($"door-{number}", new Camera($"rtsp://cameras.example/{number}")));
        return $"{Volatile.Read(ref started)}";
    });

    static async Task<double[]> MeasureAsync(BenchRun run, HostProcess[] hosts)
    {
        var seconds = new double[2];
        for (var batch = 0; batch < seconds.Length; batch++)
        {
            await Task.Delay(TimeSpan.FromSeconds(run.Count(10, 1)));
            var total = (batch + 1) * run.Options.Instances;
            var cpu = Idle.IdleBench.CpuMilliseconds(hosts);
            var clock = Stopwatch.StartNew();
            await hosts[0].CallAsync($"start {total - run.Options.Instances} {total}");
            int[] counts;
            while ((counts = Array.ConvertAll(await Task.WhenAll(hosts.Select(host => host.CallAsync("count"))), int.Parse)).Sum() < total)
            {
                if (clock.Elapsed > TimeSpan.FromMinutes(5)) throw new TimeoutException($"only {counts.Sum()} of {total} started");
                await Task.Delay(50);
            }
            seconds[batch] = clock.Elapsed.TotalSeconds;
            cpu = Idle.IdleBench.CpuMilliseconds(hosts) - cpu;
            Console.Error.WriteLine($"{string.Join(" + ", counts)} started after {seconds[batch]:F1} s; {cpu:N0} ms of CPU for each host");
        }
        run.Dispose();
        return seconds;
    }

    sealed record Camera(string Url);
}
