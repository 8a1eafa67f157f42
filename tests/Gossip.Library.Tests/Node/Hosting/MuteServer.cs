using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Answers HTTP requests without a body with its own name, until it goes silent like a host that has lost power.</summary>
sealed class MuteServer : IDisposable
{
    readonly Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    readonly ConcurrentQueue<Socket> sockets = [];
    readonly CancellationTokenSource silence = new();
    readonly Task accepting;
    readonly string name;

    public MuteServer(string name, IPEndPoint at)
    {
        this.name = name;
        listener.Bind(at);
        listener.Listen(16);
        accepting = AcceptAsync();
    }

    /// <summary>The head of each request that it has read, answered or not.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>Closes the connection in the middle of each response.</summary>
    public bool Crashes { get; set; }

    /// <summary>Keeps open connections open, and fills the backlog, so that Linux drops the first packet of new ones.</summary>
    public async Task GoSilentAsync()
    {
        await silence.CancelAsync();
        await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Listen(1);
        for (var i = 0; i < 2; i++)
        {
            var filler = new Socket(SocketType.Stream, ProtocolType.Tcp);
            sockets.Enqueue(filler);
            await filler.ConnectAsync(listener.LocalEndPoint!);
        }
    }

    public void Dispose()
    {
        listener.Dispose();
        foreach (var socket in sockets) socket.Dispose();
    }

    async Task AcceptAsync()
    {
        while (true)
        {
            var socket = await listener.AcceptAsync(silence.Token);
            sockets.Enqueue(socket);
            _ = ServeAsync(socket);
        }
    }

    async Task ServeAsync(Socket socket)
    {
        using var reader = new StreamReader(new NetworkStream(socket));
        for (var head = ""; await reader.ReadLineAsync() is { } line;)
        {
            head += line + "\n";
            if (line.Length > 0) continue;
            Requests.Enqueue(head);
            var close = head.Contains("Connection: close", StringComparison.Ordinal) ? "Connection: close\r\n" : "";
            head = "";
            if (silence.IsCancellationRequested) continue;
            var response = Crashes ? "HTTP/1.1 200 OK\r\nCon" : $"HTTP/1.1 200 OK\r\n{close}Content-Length: {name.Length}\r\n\r\n{name}";
            await socket.SendAsync(Encoding.ASCII.GetBytes(response));
            if (Crashes) socket.Shutdown(SocketShutdown.Both);
        }
    }
}
