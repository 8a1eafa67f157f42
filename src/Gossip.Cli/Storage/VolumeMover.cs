using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Draining;

namespace Gossip.Cli.Storage;

/// <summary>Has a volume moved, and shows how far that is: on one line of a terminal, or else a line for each step.</summary>
static class VolumeMover
{
    /// <inheritdoc cref="VolumeMove.RunAsync"/>
    public static async Task<JsonArray> MoveAsync(NodeClient client, string claim, string query, bool isQuiet, CancellationToken cancel)
    {
        Action<string> onPhase = isQuiet || Screen.IsLive ? _ => { } : Output.Note;
        var results = await StatusLine.ShowAsync(show => new VolumeMove(onPhase, show).RunAsync(client.Api, claim, query, cancel), isQuiet);
        foreach (var warning in results.SelectMany(VolumeMove.WarningsOf)) Output.Note($"warning: {warning}");
        return results;
    }
}
