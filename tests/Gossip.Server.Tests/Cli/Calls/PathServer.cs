using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Cli.Demo;

namespace Gossip.Cli.Tests.Calls;

/// <summary>
/// A web server that does what the path says: <c>/crash</c>, <c>/drop</c>, <c>/to-drop</c>, <c>/keep</c>, <c>/unframed</c>, <c>/feed</c>
/// or <c>/away</c>. Else it echoes Host.
/// </summary>
sealed class PathServer : IDisposable
{
    readonly TcpListener listener = new(IPAddress.Loopback, FreePorts.Take());
    int crashes;

    public PathServer()
    {
        listener.Start();
        Port = ((IPEndPoint)listener.LocalEndpoint).Port;
        _ = AcceptAsync();
    }

    public int Port { get; }
    public int Crashes => crashes;

    public void Dispose() => listener.Dispose();

    async Task AcceptAsync()
    {
        while (true) _ = RespondAsync(await listener.AcceptSocketAsync());
    }

    async Task RespondAsync(Socket socket)
    {
        using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        for (var isOpen = true; isOpen;) isOpen = await RespondAsync(socket, reader);
    }

    /// <returns>Whether the connection stays open.</returns>
    async Task<bool> RespondAsync(Socket socket, StreamReader reader)
    {
        List<string> lines = [];
        while (await reader.ReadLineAsync() is { Length: > 0 } line) lines.Add(line);
        if (lines.Count == 0) return false;
        var path = lines[0].Split(' ')[1];
        var host = lines.Find(line => line.StartsWith("Host:", StringComparison.Ordinal))!;
        if (path is "/crash" or "/drop") Interlocked.Increment(ref crashes);
        await socket.SendAsync(Encoding.ASCII.GetBytes(path switch
        {
            "/crash" => "HTTP/1.1 200 OK\r\n",
            "/drop" => "",
            "/to-drop" => "HTTP/1.1 307 Temporary Redirect\r\nLocation: drop\r\nContent-Length: 0\r\n\r\n",
            "/keep" => "HTTP/1.1 204 No Content\r\n\r\n",
            "/unframed" => "HTTP/1.0 200 OK\r\n\r\nall",
            "/feed" => "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n.\r\n",
            "/away" => $"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:{Port}/\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
            _ => $"HTTP/1.1 200 OK\r\nContent-Length: {host.Length}\r\nConnection: close\r\n\r\n{host}",
        }));
        // Closing with an unread body would be a reset, after which .NET resends nothing.
        if (path == "/drop") socket.Shutdown(SocketShutdown.Send);
        if (path is "/feed" or "/drop") await reader.ReadToEndAsync();
        return path is "/keep" or "/to-drop";
    }
}
