using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gossip.Runtimes.Docker.Tests;

/// <param name="Target">Path and query, unescaped.</param>
sealed record StubRequest(string Method, string Target, Dictionary<string, string> Headers, string Body)
{
    public string Path => Target.Split('?')[0];
}

/// <param name="Headers">Whole lines, each with its line end.</param>
sealed record StubResponse(int Status, byte[] Body, string Headers = "")
{
    public static StubResponse Json(int status, string body) =>
        new(status, Encoding.UTF8.GetBytes(body), "Content-Type: application/json\r\n");
}

/// <summary>A minimal HTTP server on loopback. It takes its socket, which may belong to another network namespace.</summary>
sealed class StubServer : IDisposable
{
    readonly Socket listener;
    readonly Func<StubRequest, CancellationToken, Task<StubResponse>> respond;
    readonly CancellationTokenSource stop = new();

    public StubServer(Socket listener, Func<StubRequest, CancellationToken, Task<StubResponse>> respond, int port = 0)
    {
        (this.listener, this.respond) = (listener, respond);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
        listener.Listen();
        Host = listener.LocalEndPoint!.ToString()!;
        _ = Task.Run(async () =>
        {
            while (true) _ = ServeAsync(await listener.AcceptAsync(stop.Token));
        });
    }

    public string Host { get; }

    public void Dispose()
    {
        stop.Cancel();
        listener.Dispose();
    }

    async Task ServeAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        var request = await ReadAsync(stream);
        var response = request is null ? new StubResponse(400, []) : await respond(request, stop.Token);
        var head = $"HTTP/1.1 {response.Status} Status\r\nConnection: close\r\nContent-Length: {response.Body.Length}\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"{head}{response.Headers}\r\n"), stop.Token);
        if (request?.Method != "HEAD") await stream.WriteAsync(response.Body, stop.Token);
    }

    /// <returns>Null for a client that tries TLS first, as engines do with a registry.</returns>
    async Task<StubRequest?> ReadAsync(Stream stream)
    {
        using var reader = new StreamReader(stream, Encoding.Latin1, false, bufferSize: 8192, leaveOpen: true);
        var first = new char[1];
        if (await reader.ReadAsync(first, stop.Token) == 0 || !char.IsAsciiLetter(first[0])) return null;
        var start = $"{first[0]}{await reader.ReadLineAsync(stop.Token)}".Split(' ');
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while ((await reader.ReadLineAsync(stop.Token))?.Split(": ", 2) is [var name, var value]) headers[name] = value;
        var body = new char[int.Parse(headers.GetValueOrDefault("Content-Length", "0"))];
        if (body.Length > 0) await reader.ReadBlockAsync(body, stop.Token);
        return new StubRequest(start[0], Uri.UnescapeDataString(start[1]), headers, new string(body));
    }
}
