using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Networking.Proxies;

/// <summary>Listens at one TCP address of a Service.</summary>
sealed class ConnectionProxy : IServiceProxy
{
    const int Backlog = 512;

    readonly Socket listener;
    readonly ConnectionForwarder forwarder;
    Task? accepting;
    volatile Balancer? balancer;

    /// <param name="cut">Ends the open connections. They outlast the proxy, which closes when its last pod starts to terminate.</param>
    /// <exception cref="SocketException">Somebody else has the port.</exception>
    public ConnectionProxy(IPEndPoint at, Relay? relay = null, CancellationToken cut = default)
    {
        forwarder = new ConnectionForwarder(relay, cut);
        listener = SharedSocket.Bind(at, SocketType.Stream);
        listener.Listen(Backlog);
    }

    public IServiceTraffic? Traffic { get; init; }

    public void Use(Balancer balancer)
    {
        this.balancer = balancer;
        accepting ??= Task.Run(() => ConnectionForwarder.AcceptAsync(listener, ServeAsync));
    }

    public void Dispose() => listener.Dispose();

    async Task ServeAsync(Socket caller)
    {
        var current = balancer!;
        if (!BackendPicker.IsAllowed(current, ((IPEndPoint)caller.RemoteEndPoint!).Address)) return;
        using var counted = current.Service is null ? null : Traffic?.Accept(current, caller: null, current.ServicePort);
        await forwarder.ForwardAsync(caller, current, counted).ConfigureAwait(false);
    }
}
