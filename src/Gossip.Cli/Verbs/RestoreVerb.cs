using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Brings a backup back.</summary>
static class RestoreVerb
{
    public static Command Create()
    {
        var from = new Option<string>("--from") { Description = "A file written by 'gossip backup'", Required = true };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The key that the backup was made with; default: ${ClusterKey.Variable}, then the installed or local key",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Check the backup against the cluster and change nothing" };
        var server = ServerOption.Create();
        var command = new Command("restore", """
            Create or replace the objects in a backup.

            Checks the whole file first. If any item is invalid, nothing is changed.
            Creates or replaces each object, and deletes none.

            Examples:
              gossip restore --from cluster.json --key-file cluster.key
            """) { from, keyFile, dryRun, server };
        command.SetAction(async (parsed, cancel) =>
        {
            var backup = ClusterBackup.Read(parsed.GetValue(from)!, ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile)));
            using var node = new NodeClient(parsed.GetValue(server)!);
            var plan = await RestorePlan.CheckAsync(backup, node, cancel);
            if (parsed.GetValue(dryRun)) Output.Line($"{plan.Count} objects can be restored. Nothing was changed.");
            else await plan.PerformAsync(line => Output.Line(line), cancel);
            return 0;
        });
        return command;
    }
}
