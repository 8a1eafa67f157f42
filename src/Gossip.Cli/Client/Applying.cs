using System.Text.Json.Nodes;
using Gossip.Cli.Display;

namespace Gossip.Cli.Client;

/// <summary>Performs a plan over the API, step by step: creates what is not there, replaces what is.</summary>
static class Applying
{
    /// <returns>What was done: <c>created</c> or <c>replaced</c>.</returns>
    public static async Task<string> WriteAsync(
        NodeClient node, string collection, string name, JsonObject document, CancellationToken cancel)
    {
        var path = $"{collection}/{name}";
        if (await node.FindAsync(path, cancel) is null)
        {
            await node.PostAsync(collection, document, cancel);
            return "created";
        }
        await node.PutAsync(path, document, cancel);
        return "replaced";
    }

    /// <summary>Applies documents that were planned without a fault, in the plan's order.</summary>
    public static async Task PerformAsync(NodeClient node, ManifestPlan plan, Action<string> tell, CancellationToken cancel)
    {
        foreach (var warning in plan.Warnings) Output.Note($"warning: {warning}");
        foreach (var (step, document) in plan.Steps)
            tell($"{step.Name} {await WriteAsync(node, step.CollectionPath, step.Name.Name, document, cancel)}");
    }
}
