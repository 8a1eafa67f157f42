using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Node.Runtimes;

/// <summary>
/// Checks that the machine has a pod's free ports, and keeps them from its other nodes. A port must stay unbound for the program, so the
/// reservation is an abstract Unix socket named after it. Like the port, that belongs to a network namespace, and needs no file.
/// </summary>
/// <remarks>Thread-safe. Only Linux has such sockets. Other systems run only containers, whose engine binds a port at once.</remarks>
sealed class PortReservations : IDisposable
{
    readonly Lock gate = new();
    readonly Dictionary<PodRun, List<Socket>> reserved = [];
    bool isDisposed;

    /// <summary>False, with nothing reserved for the pod, if one of them is in use.</summary>
    public bool TryReserve(PodRun pod, ImmutableArray<ChosenPort> ports)
    {
        lock (gate)
        {
            Release(pod);
            if (ports.All(port => TryAdd(pod, port.Number) && CanBind(port))) return true;
            Release(pod);
            return false;
        }
    }

    /// <summary>For a pod that has outlived the node's last process, and may not listen yet.</summary>
    public void Restore(PodRun pod, ImmutableArray<ChosenPort> ports)
    {
        lock (gate)
            foreach (var port in ports) TryAdd(pod, port.Number);
    }

    public void Release(PodRun pod)
    {
        lock (gate)
            if (reserved.Remove(pod, out var sockets)) sockets.ForEach(socket => socket.Dispose());
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            foreach (var pod in reserved.Keys.ToArray()) Release(pod);
        }
    }

    bool TryAdd(PodRun pod, ushort port)
    {
        if (!OperatingSystem.IsLinux() || isDisposed) return true;
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (!TryBind(socket, new UnixDomainSocketEndPoint(FormattableString.Invariant($"\0gossip/free-port/{port}"))))
        {
            socket.Dispose();
            return false;
        }
        if (!reserved.TryGetValue(pod, out var sockets)) reserved[pod] = sockets = [];
        sockets.Add(socket);
        return true;
    }

    static bool CanBind(ChosenPort port)
    {
        var any = Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        var type = port.Protocol == PortProtocol.Udp ? SocketType.Dgram : SocketType.Stream;

        // For ProtocolType.Tcp, .NET sets SO_REUSEADDR. The check would then pass a port that a program without that option cannot bind.
        using var socket = new Socket(any.AddressFamily, type, ProtocolType.Unspecified);
        if (Socket.OSSupportsIPv6) socket.DualMode = true;
        return TryBind(socket, new IPEndPoint(any, port.Number));
    }

    static bool TryBind(Socket socket, EndPoint at)
    {
        try
        {
            socket.Bind(at);
            return true;
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return false;
        }
    }
}
