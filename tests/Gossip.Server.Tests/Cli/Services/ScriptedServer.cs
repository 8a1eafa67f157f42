using System.Net;
using System.Net.Sockets;

namespace Gossip.Cli.Tests.Services;

/// <summary>The web server of <see cref="ScriptedContainers"/>, whose pods have the address 127.0.0.1. It responds with "hi".</summary>
sealed class ScriptedServer : IDisposable
{
    readonly TcpListener listener = new(IPAddress.Loopback, 0);

    public ScriptedServer()
    {
        listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    public void Dispose() => listener.Dispose();

    static async Task RespondAsync(Socket socket)
    {
        using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        while (await reader.ReadLineAsync() is { Length: > 0 }) { }
        await reader.BaseStream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nhi"u8.ToArray());
    }

    async Task AcceptAsync()
    {
        while (true)
            try
            {
                _ = RespondAsync(await listener.AcceptSocketAsync());
            }
            catch (SocketException error) when (error.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted)
            {
                // Windows reports a probe that hung up before it was accepted.
            }
    }
}
