using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Backups;

/// <summary>Which volumes a backup or a schedule leaves out. Null keeps what the cluster has saved.</summary>
sealed record ExclusionOptions(JsonArray? Claims, bool? IgnoresLabel)
{
    /// <summary>Makes the call with these options, and prints its warnings.</summary>
    public async Task<JsonNode?> CallAsync(BackupClient client, string operation, CancellationToken cancel)
    {
        var result = await client.CallAsync(operation, new() { ["exclude"] = Claims, ["ignoreExcludeLabel"] = IgnoresLabel }, cancel);
        foreach (var warning in result?["warnings"] is null ? [] : result.Texts("warnings")) Output.Note($"warning: {warning}");
        return result;
    }
}
