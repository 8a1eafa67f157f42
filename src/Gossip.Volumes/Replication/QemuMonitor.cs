using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;

namespace Gossip.Volumes.Replication;

/// <summary>A connection to a storage daemon's control socket (QMP). It takes one command at a time.</summary>
sealed class QemuMonitor : IDisposable
{
    readonly NetworkStream stream;
    readonly Channel<JsonObject> responses = Channel.CreateUnbounded<JsonObject>();

    QemuMonitor(Socket socket)
    {
        stream = new NetworkStream(socket, ownsSocket: true);
        _ = ReadAsync();
    }

    /// <summary>The children of the quorum that have failed a request.</summary>
    public ConcurrentDictionary<string, bool> FailedNodes { get; } = new(StringComparer.Ordinal);

    /// <summary>They come last, so the socket appears when everything before it is set up.</summary>
    public static string[] Arguments(string role) =>
        ["--chardev", $"socket,id={role},path={role}.qmp,server=on,wait=off", "--monitor", $"chardev={role}"];

    /// <summary>Null while the daemon does not listen.</summary>
    public static async Task<QemuMonitor?> TryConnectAsync(Daemon daemon)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        QemuMonitor? monitor = null;
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));

            // A socket's path has at most 107 bytes, and the data directory may be longer.
            await socket.ConnectAsync(
                new UnixDomainSocketEndPoint($"/proc/{daemon.Id}/cwd/{daemon.Option("chardev=")}.qmp"), timeout.Token);
            monitor = new QemuMonitor(socket);
            await monitor.RunAsync("qmp_capabilities", [], timeout.Token);
            return monitor;
        }
        catch (Exception failed) when (failed is SocketException or IOException or OperationCanceledException)
        {
            monitor?.Dispose();
            socket.Dispose();
            return null;
        }
    }

    /// <exception cref="IOException">The command failed, or the daemon ended.</exception>
    public async Task<JsonNode> RunAsync(string command, JsonObject arguments, CancellationToken cancel)
    {
        var request = new JsonObject { ["execute"] = command, ["arguments"] = arguments };
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request.ToJsonString() + "\n"), cancel);
        if (!await responses.Reader.WaitToReadAsync(cancel)) throw new VolumeException($"{ReplicaPrograms.Qemu} has ended");
        var response = await responses.Reader.ReadAsync(cancel);
        return response["return"] ?? throw new VolumeException($"{command} failed: {response["error"]?["desc"]}");
    }

    public void Dispose() => stream.Dispose();

    async Task ReadAsync()
    {
        try
        {
            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync() is { } line && JsonNode.Parse(line) is JsonObject message)
            {
                if (message.ContainsKey("return") || message.ContainsKey("error")) responses.Writer.TryWrite(message);
                else if ((string?)message["event"] == "QUORUM_REPORT_BAD") FailedNodes[(string)message["data"]!["node-name"]!] = true;
            }
        }
        catch (Exception ended) when (ended is IOException or ObjectDisposedException)
        {
            // The next command reports it.
        }
        finally
        {
            responses.Writer.Complete();
        }
    }
}
