using System.Diagnostics;
using Gossip.Cli.Demo;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace Gossip.Bench.Peers.Queues;

/// <summary>Three NATS servers on loopback with a JetStream work queue that syncs every write, and a host for each.</summary>
sealed class NatsCluster
{
    const string Name = "bench";

    readonly string server = ServerProcess.Find("nats-server", "nats-server 2.10 or later, as in Debian 13");

    /// <returns>The arguments of each host.</returns>
    public async Task<string[][]> StartAsync(BenchRun run)
    {
        var (ports, routes) = (FreePorts.Take(BenchRun.Hosts), FreePorts.Take(BenchRun.Hosts));
        var servers = ports.Select((port, index) =>
        {
            var directory = run.NewDirectory();
            File.WriteAllText(Path.Combine(directory, "nats.conf"), $$"""
                server_name: server{{index}}
                listen: "127.0.0.1:{{port}}"
                jetstream { store_dir: "{{directory}}", sync_interval: always }
                cluster {
                  name: {{Name}}
                  listen: "127.0.0.1:{{routes[index]}}"
                  routes: [{{string.Join(", ", routes.Select(route => $"\"nats://127.0.0.1:{route}\""))}}]
                }

                """);
            return new ServerProcess(run, server, ["--config", Path.Combine(directory, "nats.conf")]);
        }).ToArray();
        foreach (var started in servers) await started.WaitForAsync("Server is ready");

        await using var connection = Connect($"{ports[0]}");
        await CreateQueueAsync(new NatsJSContext(connection));
        Console.Error.WriteLine($"NATS {connection.ServerInfo?.Version}");
        return [.. ports.Select(port => (string[])[$"{port}"])];
    }

    public static async Task RunHostAsync(string[] args)
    {
        using var load = new SteadyLoad(args);
        await using var connection = Connect(load.SystemArguments[0]);
        var jetStream = new NatsJSContext(connection);
        var consumer = await jetStream.GetConsumerAsync(Name, Name);
        var consuming = Parallel.ForEachAsync(
            consumer.ConsumeAsync<string>(opts: new() { MaxMsgs = SteadyLoad.Prefetch }),
            new ParallelOptions { MaxDegreeOfParallelism = QueueLoad.Workers },
            async (message, cancel) =>
            {
                await load.HandleAsync(message.Data!);
                await message.AckAsync(cancellationToken: cancel);
            });
        await await Task.WhenAny(consuming, load.ServeAsync(async item => (await jetStream.PublishAsync(Name, item)).EnsureSuccess()));
    }

    static NatsConnection Connect(string port) => new(new() { Url = $"nats://127.0.0.1:{port}" });

    /// <summary>Fails until the servers have elected a leader, and it knows all three.</summary>
    static async Task CreateQueueAsync(NatsJSContext jetStream)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(250))
            try
            {
                await jetStream.CreateStreamAsync(new(Name, [Name])
                {
                    Retention = StreamConfigRetention.Workqueue,
                    Storage = StreamConfigStorage.File,
                    NumReplicas = BenchRun.Hosts,
                });
                await jetStream.CreateOrUpdateConsumerAsync(
                    Name, new(Name) { AckPolicy = ConsumerConfigAckPolicy.Explicit, MaxAckPending = 2 * SteadyLoad.Slack });
                return;
            }
            catch (NatsException error)
            {
                if (clock.Elapsed.TotalMinutes > 1) throw new IOException($"cannot create the JetStream queue: {error.Message}", error);
            }
    }
}
