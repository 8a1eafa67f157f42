using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;

namespace Gossip.Cli.Client;

/// <summary>Receives the queues, schedules and state of host apps from a node.</summary>
sealed class HostAppDownload : IDisposable
{
    const string All = "the queues, schedules and state of any host apps";

    readonly byte[] buffer = new byte[BackupFile.BlockBytes];
    HttpResponseMessage? response;
    Stream body = Stream.Null;
    ReadOnlyMemory<byte> block;

    /// <summary>Null until the last block has been received.</summary>
    public BackupSummary? Summary { get; private set; }

    /// <summary>What the backup lacks and why, a phrase each.</summary>
    public string[] LeftOut { get; private set; } = [];

    /// <summary>Receives the first block, which is all that a cluster without such data sends.</summary>
    /// <returns>Whether there is any.</returns>
    public async Task<bool> StartAsync(NodeClient node, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "gossip/v1/backup");
        response = await node.SendAsync(request, cancel, HttpCompletionOption.ResponseHeadersRead);
        if (response.StatusCode == HttpStatusCode.Forbidden) LeftOut = [$"{All}, which only a cluster administrator may read"];
        if (LeftOut.Length > 0) return false;
        if (!response.IsSuccessStatusCode) await NodeClient.ReadAsync(response, cancel);
        body = await response.Content.ReadAsStreamAsync(cancel);
        await ReceiveAsync(cancel);
        return Summary is not { Items: 0, Schedules: 0, States: 0 };
    }

    /// <param name="received">Told the number of bytes so far.</param>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Action<long> received, [EnumeratorCancellation] CancellationToken cancel)
    {
        for (var bytes = 0L; ; await ReceiveAsync(cancel))
        {
            if (!block.IsEmpty) yield return block;
            received(bytes += block.Length);
            if (Summary is not null) yield break;
        }
    }

    public static BackupSummary SummaryOf(JsonNode? counts) =>
        new(counts.Part("items").GetValue<long>(), counts.Number("schedules"), counts.Number("states"))
        {
            Instances = (int?)counts?["instances"] ?? 0,
        };

    public void Dispose()
    {
        body.Dispose();
        response?.Dispose();
    }

    async Task ReceiveAsync(CancellationToken cancel)
    {
        try
        {
            block = buffer.AsMemory(0, await body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel));
            var end = block.Span.IndexOf(BackupEndpoints.Separator);
            if (end < 0 && block.Length == buffer.Length) return;
            if (end < 0) throw new EndOfStreamException();
            using var rest = new MemoryStream();
            rest.Write(block.Span[(end + 1)..]);
            await body.CopyToAsync(rest, cancel);
            var outcome = JsonNode.Parse(rest.ToArray());
            if (outcome.TextOrNone("error") is { Length: > 0 } error) throw Failed(error);
            (block, Summary, LeftOut) = (block[..end], SummaryOf(outcome), outcome.Texts("leftOut"));
        }
        catch (Exception cut) when (cut is IOException or HttpRequestException or JsonException)
        {
            throw Failed("the node's response ended early");
        }
    }

    static CliFailure Failed(string why) =>
        new($"cannot save the data of host apps: {why}", 1, "No file was written. --objects-only saves the rest.");
}
