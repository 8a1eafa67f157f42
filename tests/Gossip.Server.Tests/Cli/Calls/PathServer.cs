using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Cli.Demo;

namespace Gossip.Cli.Tests.Calls;

/// <summary>A web server that does what the path says: <c>/crash</c>, <c>/feed</c> or <c>/away</c>. Else it echoes Host.</summary>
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
        List<string> lines = [];
        while (await reader.ReadLineAsync() is { Length: > 0 } line) lines.Add(line);
        if (lines.Count == 0) return;
        var path = lines[0].Split(' ')[1];
        var host = lines.Find(line => line.StartsWith("Host:", StringComparison.Ordinal))!;
        if (path == "/crash") Interlocked.Increment(ref crashes);
        await socket.SendAsync(Encoding.ASCII.GetBytes(path switch
        {
            "/crash" => "HTTP/1.1 200 OK\r\n",
            "/feed" => "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n.\r\n",
            "/away" => $"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:{Port}/\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
            _ => $"HTTP/1.1 200 OK\r\nContent-Length: {host.Length}\r\nConnection: close\r\n\r\n{host}",
        }));
        if (path == "/feed") await reader.ReadToEndAsync();
    }
}
