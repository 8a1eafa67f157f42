using System.Globalization;
using System.Text;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>HTTP/1 on a bare socket, because HttpClient sends no trailers, and reads no response while it sends.</summary>
static class RawHttp
{
    /// <summary>The response must have a Content-Length.</summary>
    public static async Task PostRawAsync(this TwinClient client, string target, string headers, string body, string version = "1.1")
    {
        await using var stream = await client.ConnectAsync(isSecure: false);
        var head = $"POST {client.UriOf(target).PathAndQuery} HTTP/{version}\r\nHost: app.test\r\n{Journal.IdHeader}: {client.Journal.Id}";
        var sending = stream.WriteAsync(Encoding.ASCII.GetBytes($"{head}\r\n{headers}\r\n\r\n{body}"), client.Cancel).AsTask();

        using var reader = new StreamReader(stream, bufferSize: 65_536);
        client.Transcript.Add(await reader.ReadLineAsync(client.Cancel) ?? "closed");
        List<string[]> lines = [];
        while (await reader.ReadLineAsync(client.Cancel) is { Length: > 0 } line) lines.Add(line.Split(": ", 2));
        var fields = lines.ToLookup(line => line[0], line => line[1]);
        client.Transcript.AddHeaders(fields.ToDictionary(field => field.Key, field => field.AsEnumerable()));

        var text = new char[int.Parse(fields["Content-Length"].SingleOrDefault("0"), CultureInfo.InvariantCulture)];
        var length = await reader.ReadBlockAsync(text, client.Cancel);
        client.Transcript.AddBody(new string(text, 0, length));
        await sending;
    }
}
