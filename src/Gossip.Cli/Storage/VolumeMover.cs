using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Storage;

/// <summary>Has a volume moved, and shows how far that is: on one line of a terminal, or else a line for each step.</summary>
static class VolumeMover
{
    /// <summary>A move reports every few seconds.</summary>
    static readonly TimeSpan SilenceTimeout = TimeSpan.FromMinutes(1);

    /// <param name="claim">See <see cref="VolumeInfo.PathOf"/>.</param>
    /// <returns>A result for each node that gave up volumes; none if they were all at the target.</returns>
    public static Task<JsonArray> MoveAsync(NodeClient client, string claim, string query, bool isQuiet, CancellationToken cancel) =>
        StatusLine.ShowAsync(async show =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{claim}/move?{query}");
            using var response = await client.SendAsync(request, cancel, HttpCompletionOption.ResponseHeadersRead);
            if (!response.IsSuccessStatusCode) await NodeClient.ReadAsync(response, cancel);
            using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
            var (results, step) = (new JsonArray(), "");
            while (await ReadAsync(lines, cancel) is var frame && frame["end"] is null)
            {
                if (frame["error"] is not null) throw new CliFailure(frame.Text("error"));
                if (frame.Remove("done"))
                {
                    results.Add((JsonNode)frame);
                    continue;
                }
                var now = $"{frame.Text("phase")} {frame.Text("detail")}";
                show(now + Amount((long?)frame["copied"] ?? 0, (long?)frame["total"] ?? 0));
                if (now != step && !isQuiet && !Screen.IsLive) Output.Note(now);
                step = now;
            }
            return results;
        }, isQuiet);

    public static void Warn(JsonArray results)
    {
        foreach (var warning in results.SelectMany(result => result.Texts("warnings"))) Output.Note($"warning: {warning}");
    }

    static string Amount(long copied, long total) =>
        total > 0 ? $": {VolumeInfo.Size(copied)} of {VolumeInfo.Size(total)} ({100 * copied / total}%)"
        : copied > 0 ? $": {VolumeInfo.Size(copied)}"
        : "";

    static async Task<JsonObject> ReadAsync(StreamReader lines, CancellationToken cancel)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        silence.CancelAfter(SilenceTimeout);
        try
        {
            if (await lines.ReadLineAsync(silence.Token) is { } line) return JsonNode.Parse(line).Fields();
        }
        catch (Exception lost) when (
            lost is IOException or System.Text.Json.JsonException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            // Reported below.
        }
        throw new CliFailure("lost the connection during the move. The volume is whole on one of the two nodes: 'gossip volume list' "
            + "shows which. If it has not moved, run the command again");
    }
}
