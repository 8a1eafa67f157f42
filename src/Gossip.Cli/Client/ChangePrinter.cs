using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Formats.Applying;

namespace Gossip.Cli.Client;

/// <summary>Performs changes, and prints a line for each as it happens, or a JSON array of those lines at the end.</summary>
static class ChangePrinter
{
    /// <returns>What was done.</returns>
    public static async Task<List<ObjectChange>> PerformAsync(IObjectStore store, ChangePlan plan, bool json, CancellationToken cancel)
    {
        List<ObjectChange> done = [];
        try
        {
            await new Applier(store, Output.Note).PerformAsync(plan, change =>
            {
                done.Add(change);
                if (!json) Output.Line(change.ToString());
            }, cancel);
        }
        catch (GossipRefusedException refused)
        {
            throw new CliFailure(refused.Message);
        }
        if (json)
            Output.Json(new JsonArray([.. done.Select(change => (JsonNode)change.ToString())]).ToJsonString(ResponseJson.Default.Options));
        return done;
    }
}
