using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Brings a backup back.</summary>
static class RestoreVerb
{
    public static Command Create()
    {
        var from = new Option<string>("--from") { Description = "A file that 'gossip backup' wrote", Required = true };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The file of the key that the backup was made with; default: ${ClusterKey.Variable}, then your own",
        };
        var server = ServerOption.Create();
        var command = new Command("restore", """
            Create or replace the objects in a backup.

            Creates or replaces each object of a backup, in the same cluster or in another. It deletes nothing, and can be run again.

            Examples:
              gossip restore --from cluster.json --key-file cluster.key
            """) { from, keyFile, server };
        command.SetAction(async (parsed, cancel) =>
        {
            var backup = ClusterBackup.Read(parsed.GetValue(from)!, ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile)));
            using var node = new NodeClient(parsed.GetValue(server)!);
            await backup.RestoreAsync(node, line => Output.Line(line), cancel);
            return 0;
        });
        return command;
    }
}
