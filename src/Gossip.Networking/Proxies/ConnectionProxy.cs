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

    /// <param name="forwarder">Its connections outlast the proxy, which closes when its last pod starts to terminate.</param>
    /// <exception cref="SocketException">Somebody else has the port.</exception>
    public ConnectionProxy(IPEndPoint at, ConnectionForwarder forwarder)
    {
        this.forwarder = forwarder;
        listener = SharedSocket.Bind(at, SocketType.Stream);
        listener.Listen(Backlog);
    }

    public void Use(Balancer balancer)
    {
        this.balancer = balancer;
        accepting ??= Task.Run(() => Pump.AcceptAsync(listener.AcceptAsync, ServeAsync, forwarder.Warn));
    }

    public void Dispose() => listener.Dispose();

    Task ServeAsync(Socket caller) => forwarder.ForwardAsync(caller, balancer!, balancer!.ServicePort);
}
