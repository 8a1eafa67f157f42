using System.Text;
using Gossip.Cli.Demo;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Gossip.Bench.Peers.Queues;

/// <summary>Three RabbitMQ nodes on loopback with a quorum queue, and a host for each.</summary>
sealed class RabbitCluster
{
    const string Source = "conda-forge's rabbitmq-server", Queue = "bench";

    readonly string server = ServerProcess.Find("rabbitmq-server", Source);
    readonly string control = ServerProcess.Find("rabbitmqctl", Source);
    readonly string epmd = ServerProcess.Find("epmd", Source);

    /// <returns>The arguments of each host.</returns>
    public async Task<string[][]> StartAsync(BenchRun run)
    {
        var (home, ports) = (run.NewDirectory(), FreePorts.Take(BenchRun.Hosts));
        Dictionary<string, string> erlang = new()
        {
            ["HOME"] = home, // for the cookie
            ["ERL_CRASH_DUMP_SECONDS"] = "0",
            ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
            ["ERL_EPMD_PORT"] = $"{FreePorts.Take()}",
            // An epmd that Erlang starts would outlive the run. Every Erlang node that RabbitMQ starts inherits these flags.
            ["ERL_AFLAGS"] = "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1} "
                + "-syslog protocol {rfc3164,udp,[{ip,{127,0,0,1}}]}",
        };
        await new ServerProcess(run, epmd, ["-d"], erlang).WaitForAsync("epmd running");
        // One after another, so that each finds the cluster of the first.
        foreach (var (index, port) in ports.Index()) await StartNode(run, index, port, erlang).WaitForAsync("Server startup complete");

        await using var connection = await ConnectAsync(ports[0]);
        await using var channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync(Queue, durable: true, exclusive: false, autoDelete: false,
            new Dictionary<string, object?> { ["x-queue-type"] = "quorum", ["x-quorum-initial-group-size"] = BenchRun.Hosts });
        var members = await new ServerProcess(run, control, ["--node", Node(0), "list_queues", "name", "online"], erlang)
            .WaitForAsync($"{Queue}\t");
        if (members.Count('@') != BenchRun.Hosts) throw new IOException($"RabbitMQ's queue is not on every node: {members}");
        Console.Error.WriteLine($"RabbitMQ {Encoding.UTF8.GetString((byte[])connection.ServerProperties!["version"]!)}");
        return [.. ports.Select(port => (string[])[$"{port}"])];
    }

    public static async Task RunHostAsync(string[] args)
    {
        using var load = new SteadyLoad(args);
        var port = int.Parse(load.SystemArguments[0]);
        // Two connections, so that flow control of the producers does not delay the consumer's acknowledgements.
        await using IConnection consuming = await ConnectAsync(port), producing = await ConnectAsync(port);
        await using var input = await consuming.CreateChannelAsync(
            new(false, false, consumerDispatchConcurrency: (ushort)QueueLoad.Workers));
        await input.BasicQosAsync(0, SteadyLoad.Prefetch, global: false);
        var consumer = new AsyncEventingBasicConsumer(input);
        consumer.ReceivedAsync += async (_, delivery) =>
        {
            await load.HandleAsync(Encoding.UTF8.GetString(delivery.Body.Span));
            await input.BasicAckAsync(delivery.DeliveryTag, multiple: false);
        };
        await input.BasicConsumeAsync(Queue, autoAck: false, consumer);

        // The producers share a channel, which lets the server batch their messages and confirms.
        await using var output = await producing.CreateChannelAsync(
            new(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true));
        await load.ServeAsync(async item => await output.BasicPublishAsync(
            "", Queue, mandatory: false, new BasicProperties { Persistent = true }, Encoding.UTF8.GetBytes(item)));
    }

    static string Node(int index) => $"bench{index}@localhost";

    static Task<IConnection> ConnectAsync(int port) =>
        new ConnectionFactory { HostName = "127.0.0.1", Port = port }.CreateConnectionAsync();

    ServerProcess StartNode(BenchRun run, int index, int port, Dictionary<string, string> erlang)
    {
        var directory = run.NewDirectory();
        // A node would wait long for peers that have not started yet.
        var nodes = Enumerable.Range(0, index + 1).Select(at => $"cluster_formation.classic_config.nodes.{at + 1} = {Node(at)}");
        File.WriteAllText(Path.Combine(directory, "rabbitmq.conf"), $"""
            listeners.tcp.1 = 127.0.0.1:{port}
            distribution.listener.interface = 127.0.0.1
            log.console = true
            log.file = false
            cluster_formation.peer_discovery_backend = classic_config
            {string.Join('\n', nodes)}

            """);
        return new(run, server, [], new(erlang)
        {
            ["RABBITMQ_NODENAME"] = Node(index),
            ["RABBITMQ_DIST_PORT"] = $"{FreePorts.Take()}",
            ["RABBITMQ_CONFIG_FILE"] = Path.Combine(directory, "rabbitmq.conf"),
            ["RABBITMQ_CONF_ENV_FILE"] = Path.Combine(directory, "rabbitmq-env.conf"),
            ["RABBITMQ_ADVANCED_CONFIG_FILE"] = Path.Combine(directory, "advanced.config"),
            ["RABBITMQ_ENABLED_PLUGINS_FILE"] = Path.Combine(directory, "plugins"),
            ["RABBITMQ_MNESIA_BASE"] = Path.Combine(directory, "data"),
            ["RABBITMQ_LOG_BASE"] = directory,
        });
    }
}
