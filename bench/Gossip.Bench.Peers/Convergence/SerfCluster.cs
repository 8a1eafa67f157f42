using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Cli.Demo;
using MessagePack;

namespace Gossip.Bench.Peers.Convergence;

/// <summary><c>serf agent</c> processes, used through their RPC protocol. A write is a user event.</summary>
sealed class SerfCluster : PeerCluster
{
    readonly int[] ports, rpcPorts;
    readonly Connection?[] connections;
    readonly List<Connection> watches = [];

    public SerfCluster(BenchRun run, int size) : base(run, size)
    {
        (ports, rpcPorts, connections) = (FreePorts.Take(size), FreePorts.Take(size), new Connection?[size]);
        run.OnDispose(Disconnect);
    }

    public static string Executable =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Select(path => Path.Combine(path, "serf")).FirstOrDefault(File.Exists)
            ?? throw new IOException("serf is not on the PATH. On Debian: apt install serf");

    public override async Task<int> CountMembersAsync(int node)
    {
        try
        {
            var agent = connections[node] ??= await Connection.OpenAsync(rpcPorts[node]);
            await agent.CallAsync("members", null);
            return ((object[])(await agent.ReadAsync())["Members"]).Count(member => Text(member, "Status") == "alive");
        }
        catch (SocketException)
        {
            return 0;
        }
    }

    public override async Task WatchAsync(int node, Action<int> seen)
    {
        var agent = await Connection.OpenAsync(rpcPorts[node]);
        lock (watches) watches.Add(agent);
        await agent.CallAsync("stream", new() { ["Type"] = "user" });
        _ = ReadAsync();

        async Task ReadAsync()
        {
            while (true)
            {
                await agent.ReadAsync(); // each event has a header
                seen(int.Parse(Text(await agent.ReadAsync(), "Name")));
            }
        }
    }

    public override async Task WriteAsync(int node, int number)
    {
        var agent = connections[node] ??= await Connection.OpenAsync(rpcPorts[node]);
        await agent.CallAsync("event", new() { ["Name"] = $"{number}", ["Payload"] = Value(), ["Coalesce"] = false });
    }

    public override void Disconnect()
    {
        foreach (var connection in connections.Concat(watches)) connection?.Dispose();
        Array.Clear(connections);
        watches.Clear();
    }

    protected override ProcessStartInfo Command(int node)
    {
        string[] join = node == 0 ? [] : [$"-join=127.0.0.1:{ports[0]}"];
        return new(Executable,
            ["agent", $"-node=n{node}", $"-bind=127.0.0.1:{ports[node]}", $"-rpc-addr=127.0.0.1:{rpcPorts[node]}", .. join]);
    }

    static string Text(object map, string key) => ((Dictionary<object, object>)map)[key] switch
    {
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        var text => (string)text,
    };

    /// <summary>A request is a header and a body, as two MessagePack maps. So is a response, whose body may be missing.</summary>
    sealed class Connection(TcpClient client) : IDisposable
    {
        readonly MessagePackStreamReader reader = new(client.GetStream());
        int sequence;

        public static async Task<Connection> OpenAsync(int port)
        {
            var client = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
            try
            {
                await client.ConnectAsync(IPAddress.Loopback, port);
                var connection = new Connection(client);
                await connection.CallAsync("handshake", new() { ["Version"] = 1 });
                return connection;
            }
            catch
            {
                client.Dispose();
                throw;
            }
        }

        /// <summary>Sends a request, and reads the header of its response.</summary>
        public async Task CallAsync(string command, Dictionary<string, object>? body)
        {
            var request = new ArrayBufferWriter<byte>();
            var header = new Dictionary<string, object> { ["Command"] = command, ["Seq"] = ++sequence };
            MessagePackSerializer.Serialize<object>(request, header);
            if (body is not null) MessagePackSerializer.Serialize<object>(request, body);
            await client.GetStream().WriteAsync(request.WrittenMemory);
            if (Text(await ReadAsync(), "Error") is { Length: > 0 } error) throw new IOException($"serf rejected '{command}': {error}");
        }

        public async Task<Dictionary<object, object>> ReadAsync() => (Dictionary<object, object>)MessagePackSerializer.Deserialize<object>(
            await reader.ReadAsync(CancellationToken.None) ?? throw new IOException("serf closed the connection"));

        public void Dispose() => client.Dispose();
    }
}
