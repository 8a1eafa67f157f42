using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <summary>Has a volume moved, and follows that.</summary>
/// <param name="onPhase">Gets each new phase.</param>
/// <param name="onProgress">Gets the phase with the amount that is copied.</param>
sealed class VolumeMove(Action<string> onPhase, Action<string> onProgress)
{
    /// <summary>A move reports every few seconds.</summary>
    static readonly TimeSpan SilenceTimeout = TimeSpan.FromMinutes(1);

    /// <param name="claim">See <see cref="ClaimInfo.PathOf"/>.</param>
    /// <returns>A result for each node that gave up volumes; none if they were all at the target.</returns>
    public async Task<JsonArray> RunAsync(ApiClient client, string claim, string query, CancellationToken cancel)
    {
        using var response = await client.SendAsync(HttpMethod.Post, $"{claim}/move?{query}", null, cancel);
        if (await ApiClient.FailureOfAsync(response, cancel) is { } failure) throw failure;
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
        JsonArray results = [];
        var lastPhase = "";
        while (await ReadAsync(lines, cancel) is var frame && frame["end"] is null)
        {
            if (frame["error"] is { } error) throw new ActionFailure(error.AsText());
            if (frame.Remove("done"))
            {
                results.Add((JsonNode)frame);
                continue;
            }
            var phase = $"{frame["phase"].AsText()} {frame["detail"].AsText()}";
            onProgress(phase + Amount(frame["copied"].AsInteger() ?? 0, frame["total"].AsInteger() ?? 0));
            if (phase != lastPhase) onPhase(phase);
            lastPhase = phase;
        }
        return results;
    }

    public static string[] WarningsOf(JsonNode? result) => Texts(result.Below("warnings"));

    public static string[] ClaimsOf(JsonNode? result) => Texts(result.Below("claims"));

    /// <summary>In the units in which claims are written.</summary>
    public static string Size(long bytes)
    {
        var unit = bytes < 1024 ? 0 : Math.Min(5, (int)long.Log2(bytes) / 10);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#}{(unit == 0 ? "B" : $"{" KMGTP"[unit]}i")}");
    }

    static string[] Texts(JsonNode? list) => [.. (list as JsonArray ?? []).Select(item => item.AsText())];

    static string Amount(long copied, long total) =>
        total > 0 ? $": {Size(copied)} of {Size(total)} ({100 * copied / total}%)"
        : copied > 0 ? $": {Size(copied)}"
        : "";

    static async Task<JsonObject> ReadAsync(StreamReader lines, CancellationToken cancel)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        silence.CancelAfter(SilenceTimeout);
        try
        {
            if (await lines.ReadLineAsync(silence.Token) is { } line && JsonNode.Parse(line) is JsonObject frame) return frame;
        }
        catch (Exception lost) when (lost is IOException or JsonException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            // Reported below.
        }
        throw new ActionFailure("lost the connection during the move. The volume is whole on one of the two nodes: 'gossip volume list' "
            + "shows which. If it has not moved, run the command again");
    }
}
