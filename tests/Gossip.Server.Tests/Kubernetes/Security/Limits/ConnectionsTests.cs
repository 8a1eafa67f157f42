using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Security.Limits;

/// <summary>Whoever holds all connections, or sends half requests on them, keeps nobody out.</summary>
public sealed class ConnectionsTests
{
    [Fact]
    [SystemTest]
    public async Task Idle_connections_and_half_requests_make_room_for_who_asks()
    {
        await using var api = SecuredApi.Start();
        var held = new Queue<Socket>(); // more than the server holds: those before are closed by it
        try
        {
            for (var i = 0; i < 10_000; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                held.Enqueue(socket);
                if (held.Count > 2 * ApiServer.ConnectionsMax) held.Dequeue().Dispose();
                await socket.ConnectAsync(IPAddress.Loopback, api.Url.Port, TestContext.Current.CancellationToken);
                if (i % 2 == 0) await socket.SendAsync(Encoding.ASCII.GetBytes("\x16\x03\x01"), TestContext.Current.CancellationToken);
            }
            using var probe = api.Client(api.Keyring);
            using var admin = api.Client(api.Keyring, "admin", Caller.Masters);
            Assert.Equal(HttpStatusCode.OK, (await SecuredApi.GetAsync(probe, "/livez")).Code);
            Assert.Equal(HttpStatusCode.OK, (await SecuredApi.GetAsync(admin, "/api/v1/nodes")).Code);
        }
        finally
        {
            foreach (var socket in held) socket.Dispose();
        }
    }

    /// <summary>It begins as any request does, and then sends a byte now and then.</summary>
    [SystemTest]
    [Fact]
    public async Task Who_sends_a_body_byte_by_byte_is_cut()
    {
        await using var served = await ServedCluster.StartAsync();
        using var slow = new TcpClient();
        var ct = TestContext.Current.CancellationToken;
        await slow.ConnectAsync(IPAddress.Loopback, served.Http.BaseAddress!.Port, ct);
        var stream = slow.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"POST /api/v1/namespaces/default/pods HTTP/1.1\r\nHost: localhost:"
            + $"{served.Http.BaseAddress.Port}\r\nContent-Type: application/json\r\nContent-Length: 100000\r\n\r\n{{"), ct);
        var answer = new StreamReader(stream).ReadToEndAsync(ct);
        for (var sent = 0; !answer.IsCompleted && sent < 60; sent++)
        {
            await Task.WhenAny(answer, Task.Delay(TimeSpan.FromSeconds(1), ct));
            if (!answer.IsCompleted) await stream.WriteAsync(" "u8.ToArray(), ct);
        }
        Assert.True(answer.IsCompleted);
        Assert.Contains("too slowly", await answer, StringComparison.Ordinal);
    }
}
