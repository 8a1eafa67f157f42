using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Client;
using Gossip.Core.Tables.Claims;
using Gossip.Formats;

namespace Gossip.Cli.Backups;

/// <summary>A backup file has claims but not their files, and may name nodes that the cluster lacks.</summary>
static class FileRestoreWarnings
{
    /// <summary>Call it before the restore.</summary>
    public static async Task<List<string>> OfAsync(ClusterBackup backup, NodeClient node, CancellationToken cancel)
    {
        JsonObject[] tied =
            [.. backup.Documents.Where(
                one => ClaimDocuments.IsClaim(one) ? ClaimDocuments.NodeOf(one).Length > 0 : NodePins.Of(one).Any())];
        if (tied.Length == 0) return [];
        var nodes = await NodesAsync(node, cancel);
        List<string> warnings = [];
        foreach (var document in tied)
        {
            if (!ClaimDocuments.IsClaim(document))
            {
                if (NodePins.Of(document).ToArray() is var names && nodes is not null && !names.Any(nodes.Contains))
                    warnings.Add($"{new BackupItem(0, document)} requires node {names[0]}, which the cluster lacks. "
                        + $"Add that node, or restore with '--node {names[0]}=NODE'");
                continue;
            }
            var claim = ClaimDocuments.NameOf(document);
            var held = await node.FindAsync(ClaimDocuments.PathOf(claim), cancel) as JsonObject;
            var hasVolume = held is not null && ClaimDocuments.NodeOf(held).Length > 0;
            var at = ClaimDocuments.NodeOf(hasVolume ? held! : document);
            if (nodes?.Contains(at) == false)
                warnings.Add($"the backup lacks the files of claim {claim}, and its pods wait for node {at}, which the cluster lacks. "
                    + $"If that node will not join, delete the claim and restore with '--node {at}=NODE'");
            else if (!hasVolume)
                warnings.Add($"the backup lacks the files of claim {claim}, so it starts "
                    + (document.Annotation(ClaimBinding.ReclaimAnnotation) == "Delete" ? "empty" : "with what it finds")
                    + $" on node {at}. To copy them in, see 'gossip volume cp --help'");
        }
        return warnings;
    }

    /// <summary>Null for a user who may not list them.</summary>
    public static async Task<HashSet<string>?> NodesAsync(NodeClient node, CancellationToken cancel) =>
        (await node.TryAsync(HttpMethod.Get, "api/v1/nodes", null, [System.Net.HttpStatusCode.Forbidden], cancel)).Body?.Items("items")
            .Select(one => one.Part("metadata").Text("name")).ToHashSet();
}
