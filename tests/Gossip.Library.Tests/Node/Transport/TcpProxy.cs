using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Demo;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Gossip.Node.Transport.Nat;

namespace Gossip.Node.Tests.Transport;

/// <summary>An address that passes only TCP, as a load balancer or a managed platform's network does.</summary>
sealed class TcpProxy : IDisposable
{
    readonly Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    readonly UdpClient? sink;
    readonly CancellationTokenSource stop = new();

    /// <param name="target">Where the next connection goes.</param>
    /// <param name="rejectsUdp">Otherwise UDP is dropped silently.</param>
    public TcpProxy(Func<NodeAddress> target, bool rejectsUdp = false)
    {
        listener.Bind(EndPoint);
        listener.Listen();
        if (!rejectsUdp) sink = new UdpClient(EndPoint);
        _ = AcceptAsync(target, stop.Token);
    }

    public IPEndPoint EndPoint { get; } = new(IPAddress.Loopback, FreePorts.Take());

    public void Dispose()
    {
        listener.Dispose();
        sink?.Dispose();
        stop.Cancel();
    }

    async Task AcceptAsync(Func<NodeAddress> target, CancellationToken cancel)
    {
        while (true) _ = PassAsync((TcpConnection)await TcpConnection.AcceptAsync(listener, cancel), target(), cancel);
    }

    static async Task PassAsync(TcpConnection caller, NodeAddress to, CancellationToken cancel)
    {
        using var accepted = caller;
        using var opened = (TcpConnection)await TcpConnection.OpenAsync(to, cancel);
        await new Splice(accepted, opened).RunAsync(cancel);
    }
}
