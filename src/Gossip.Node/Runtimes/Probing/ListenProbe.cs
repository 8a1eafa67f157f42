using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Node.Runtimes.Probing;

/// <summary>
/// Passes when a pod listens on all of its free ports. It reads the kernel's list of the pod's sockets, because a game server would take a
/// connection for a player. It calls a port only if the engine is on another machine, and the image has no <c>cat</c>.
/// </summary>
static class ListenProbe
{
    /// <summary>A closed UDP port is rejected within a round trip.</summary>
    static readonly TimeSpan RejectionTimeout = TimeSpan.FromMilliseconds(200);

    public static async Task<Outcome> ActAsync(ListenAction listen, RunAction action, IPodRuntime runtime, CancellationToken cancel)
    {
        var process = runtime is IPodSockets sockets
            ? await sockets.FindNetworkProcessAsync(action.Pod, cancel).ConfigureAwait(false)
            : null;
        foreach (var port in listen.Ports)
        {
            var listens = process is { } pid
                ? ListensHere(pid, port)
                : await ListensElsewhereAsync(port, action, runtime, cancel).ConfigureAwait(false);
            if (!listens) return new Outcome(false, $"nothing listens at {port}");
        }
        return new Outcome(true, "");
    }

    static bool ListensHere(int pid, ChosenPort port)
    {
        foreach (var name in SocketTable.FilesOf(port.Protocol))
        {
            var path = FormattableString.Invariant($"/proc/{pid}/net/{name}");
            if (!File.Exists(path)) continue; // The kernel has no IPv6.
            var lines = File.ReadLines(path);
            if (SocketTable.Listens(port.Protocol == PortProtocol.Tcp ? SocketTable.WithoutConnections(lines) : lines, port)) return true;
        }
        return false;
    }

    static async Task<bool> ListensElsewhereAsync(ChosenPort port, RunAction action, IPodRuntime runtime, CancellationToken cancel)
    {
        if (await ReadInContainerAsync(port.Protocol, action, runtime, cancel).ConfigureAwait(false) is { } lines)
            return SocketTable.Listens(lines, port);
        if (port.Protocol == PortProtocol.Udp) return await TakesDatagramAsync(action.Ip, port.Number, cancel).ConfigureAwait(false);
        return (await TcpProbe.ActAsync(new TcpSocketAction("", port.Number), action.Ip, cancel).ConfigureAwait(false)).Passed;
    }

    /// <summary>Null if the container cannot show its sockets.</summary>
    static async Task<string[]?> ReadInContainerAsync(
        PortProtocol protocol, RunAction action, IPodRuntime runtime, CancellationToken cancel)
    {
        using var output = new MemoryStream();
        try
        {
            var files = SocketTable.FilesOf(protocol).Select(name => $"/proc/net/{name}");
            var console = new PodConsole(null, output, Stream.Null, null);
            await runtime.ExecAsync(action.Pod, action.Container, ["cat", .. files], console, cancel).ConfigureAwait(false);
        }
        catch (PodAccessException)
        {
            return null;
        }
        var text = Encoding.ASCII.GetString(output.ToArray());
        return text.Contains("local_address", StringComparison.Ordinal) ? text.Split('\n') : null;
    }

    static async Task<bool> TakesDatagramAsync(string ip, ushort port, CancellationToken cancel)
    {
        using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(IPAddress.Parse(ip), port, cancel).ConfigureAwait(false);
        await socket.SendAsync(ReadOnlyMemory<byte>.Empty, cancel).ConfigureAwait(false);
        await Task.Delay(RejectionTimeout, cancel).ConfigureAwait(false);
        return socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is 0;
    }
}
