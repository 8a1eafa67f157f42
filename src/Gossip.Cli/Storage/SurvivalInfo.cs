using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Storage;

/// <summary>Why a service would not survive the loss of a node.</summary>
sealed record RiskInfo(string Node, string Reason, string Message);

sealed record VolumeProblemInfo(string Reason, string Message);

/// <param name="UsedPercent">Null for a volume without a size limit, and until it is measured.</param>
sealed record ServiceVolume(
    string Name, string Status, long Size, long RequestedSize, int? UsedPercent, string? Node, string? Replica,
    VolumeProblemInfo[] Problems);

/// <summary>Reads and shows what a node says about the loss of machines.</summary>
static class SurvivalInfo
{
    /// <summary>Null from a node of a host app.</summary>
    /// <param name="namespace">Empty for all.</param>
    public static async Task<JsonNode?> ReadAsync(NodeClient node, string @namespace, CancellationToken cancel) =>
        (await node.TryAsync(
            HttpMethod.Get, $"gossip/v1/survival?namespace={Uri.EscapeDataString(@namespace)}", null,
            [HttpStatusCode.NotFound, HttpStatusCode.Forbidden, HttpStatusCode.ServiceUnavailable], cancel)).Body;

    public static RiskInfo[] RisksOf(JsonNode row) =>
        [.. (row["risks"] as JsonArray ?? []).Select(risk => new RiskInfo(risk.Text("node"), risk.Text("reason"), risk.Text("message")))];

    public static VolumeProblemInfo[] ProblemsOf(JsonNode volume) =>
        [.. (volume["problems"] as JsonArray ?? []).Select(one => new VolumeProblemInfo(one.Text("reason"), one.Text("message")))];

    public static ServiceVolume[] VolumesOf(JsonNode workload) =>
    [
        .. workload.Items("volumes").OfType<JsonNode>().Select(volume => new ServiceVolume(
            volume.Text("name"), volume.Text("status"), (long)volume.Part("size"), (long)volume.Part("requestedSize"),
            (int?)volume["usedPercent"], (string?)volume["node"], (string?)volume["replica"], ProblemsOf(volume))),
    ];

    /// <summary>For the column <c>SURVIVES LOSS</c>.</summary>
    public static Cell CellOf(bool? survives, RiskInfo[] risks) => survives switch
    {
        null => "-",
        true => new Cell("any node", Tone.Good),
        false => new Cell($"not {string.Join(",", risks.Select(risk => risk.Node).Distinct())}", Tone.Waiting),
    };

    /// <summary>The reasons are too long for a column. Rows with the same one share a line.</summary>
    public static IEnumerable<string> Explain(IEnumerable<(string Name, RiskInfo[] Risks)> rows) =>
        from row in rows
        from risk in row.Risks
        group row.Name by (risk.Node, risk.Message) into alike
        select $"{string.Join(", ", alike.Distinct())} would not survive the loss of {alike.Key.Node}: {alike.Key.Message}";
}
