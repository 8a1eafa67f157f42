using System.Net.Sockets;
using Gossip.Testing.Machines;

namespace Gossip.Testing;

/// <summary>Sends a request for a host's name or address to that host's in-memory server, whatever the port. Others pass through.</summary>
sealed class MemoryHttp(TestHost from, TimeProvider time) : DelegatingHandler
{
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri?.Host;
        if (from.Cluster.Hosts.FirstOrDefault(host => host.Name == target || host.Address.ToString() == target) is not { } to)
            return await base.SendAsync(request, cancellationToken);
        if (to.State == TestHostState.Paused || !from.Cluster.Driver.Network.Connects(from.NodeAddress, to.NodeAddress))
        {
            await Task.Delay(MemoryNetwork.ConnectTimeout, time, cancellationToken);
            throw Failure(to, SocketError.TimedOut);
        }
        if (to.Server is not { } server) throw Failure(to, SocketError.ConnectionRefused);
        using var invoker = new HttpMessageInvoker(server.CreateHandler());
        // The server waits for its endpoint to end, which on a killed host it never does.
        return await invoker.SendAsync(request, cancellationToken).WaitAsync(cancellationToken);
    }

    static HttpRequestException Failure(TestHost to, SocketError error) =>
        new(HttpRequestError.ConnectionError, $"Cannot connect to {to.Name}: {error}", new SocketException((int)error));
}
