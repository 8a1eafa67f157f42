using System.Net;
using System.Net.Sockets;

namespace Gossip.Node.Tests.Calls;

public sealed class PumpTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_unexpected_exception_resets_the_caller_and_is_logged(bool isWhileSending)
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        using var server = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        server.Start();
        var warning = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var client = await Dialer.OpenAsync(proxy.LocalEndpoint, Timeout, default);
        if (isWhileSending) await client.WriteAsync(new byte[1]);

        _ = Pump.AcceptAsync(proxy.Server.AcceptAsync, ServeAsync, (_, message) => warning.SetResult(message));

        Assert.Contains(nameof(InvalidOperationException), await warning.Task.WaitAsync(Timeout));
        TestSystem.RequireLinux("resets, which look like an orderly close under Wine");
        await Assert.ThrowsAsync<IOException>(() => client.CopyToAsync(Stream.Null).WaitAsync(Timeout));

        async Task ServeAsync(Socket caller)
        {
            if (!isWhileSending) throw new InvalidOperationException();
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(server.LocalEndpoint);
            using var readOnly = new NetworkStream(socket, FileAccess.Read);
            await Pump.JoinAsync(caller, readOnly, use: null, default, default);
        }
    }
}
