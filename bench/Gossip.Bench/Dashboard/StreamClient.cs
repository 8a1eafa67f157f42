using System.Diagnostics;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Text.Json.Nodes;

namespace Gossip.Bench.Dashboard;

/// <summary>Reads the dashboard's stream as the page does, and notes when each byte of the response's body came.</summary>
sealed class StreamClient : IDisposable
{
    readonly HttpClient http = new(new SocketsHttpHandler { MaxResponseDrainSize = 0 });
    readonly Pipe received = new();
    readonly List<(long At, int Bytes)> reads = [];
    readonly StreamReader lines;
    Stream? body;

    StreamClient(bool gzip)
    {
        var bytes = received.Reader.AsStream();
        lines = new StreamReader(gzip ? new GZipStream(bytes, CompressionMode.Decompress) : bytes);
    }

    /// <summary>Each pod's node and state, by its key.</summary>
    public Dictionary<string, (string Node, string State)> Pods { get; } = [];

    public static async Task<StreamClient> OpenAsync(Uri server, bool gzip)
    {
        var client = new StreamClient(gzip);
        if (gzip) client.http.DefaultRequestHeaders.Add("Accept-Encoding", "gzip");
        client.body = await client.http.GetStreamAsync(new Uri(server, "/gossip/v1/dashboard/stream"));
        _ = client.ReceiveAsync();
        return client;
    }

    public async Task ReadUntilAsync(Func<bool> holds)
    {
        while (!holds())
        {
            var frame = JsonNode.Parse(await lines.ReadLineAsync() ?? throw new IOException("the stream has ended"))!;
            foreach (var row in frame["pods"]?.AsArray() ?? []) Pods[(string)row![0]!] = ((string)row[2]!, (string)row[3]!);
            foreach (var key in frame["gone"]?["pods"]?.AsArray() ?? []) Pods.Remove((string)key!);
        }
    }

    /// <summary>The bytes since the last call: all of them, and the most within any second.</summary>
    public (long Total, long Peak) TakeBytes()
    {
        lock (reads)
        {
            var peak = reads.Select(first => reads.Where(read => read.At >= first.At && read.At - first.At < Stopwatch.Frequency)
                .Sum(read => (long)read.Bytes)).DefaultIfEmpty().Max();
            var total = reads.Sum(read => (long)read.Bytes);
            reads.Clear();
            return (total, peak);
        }
    }

    public void Dispose()
    {
        body?.Dispose();
        http.Dispose();
        lines.Dispose();
    }

    async Task ReceiveAsync()
    {
        while (await body!.ReadAsync(received.Writer.GetMemory(16 << 10)) is > 0 and var count)
        {
            lock (reads) reads.Add((Stopwatch.GetTimestamp(), count));
            received.Writer.Advance(count);
            await received.Writer.FlushAsync();
        }
        await received.Writer.CompleteAsync();
    }
}
