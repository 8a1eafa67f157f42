using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>What a cluster is wanted to run, in a file that <c>apply</c> takes.</summary>
static class BackupVerb
{
    public static Command Create()
    {
        var to = new Option<string>("--to") { Description = "The file to write; it must not exist yet", Required = true };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The key that encrypts the Secrets; default: ${ClusterKey.Variable}, then the installed or local key",
        };
        var plain = new Option<bool>("--plain") { Description = "Do not encrypt Secrets, so that kubectl can apply the file too" };
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("backup", """
            Save the cluster's objects to a file.

            Only you can read the file, and Secrets in it are encrypted. It leaves out nodes
            and derived data, such as status and the pods of workloads. Restore it with
            'gossip restore'.

            Examples:
              gossip backup --to cluster.json --key-file cluster.key
              gossip restore --from cluster.json --key-file cluster.key
            """) { to, keyFile, plain, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = new NodeClient(parsed.GetValue(server)!);
            var path = parsed.GetValue(to)!;
            if (File.Exists(path)) throw NewFile.Taken("--to", path); // before the work; the write looks again
            var key = parsed.GetValue(plain) ? null : ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile));
            var backup = await ClusterBackup.OfAsync(node, cancel);
            if (backup.HasSecrets && key is null && !parsed.GetValue(plain))
                throw new CliFailure("the cluster has Secrets. Pass --key-file to encrypt them, or --plain to leave them readable", 2);
            NewFile.Write("--to", path, backup.ToList(key?.Keyring).ToJsonString(ResponseJson.Default.Options) + "\n");
            if (parsed.GetValue(plain)) Output.Note("Secrets in this file are not encrypted. Store it as safely as you store them");
            else if (backup.HasSecrets)
                Output.Note($"Secrets are encrypted. Keep a copy of {key!.File ?? $"${ClusterKey.Variable}"}, even after a key rotation");
            var kinds = backup.Kinds;
            if (parsed.GetValue(json))
            {
                var counts = new JsonObject(kinds.Select(kind => KeyValuePair.Create(kind.Kind, (JsonNode?)kind.Count)));
                Output.Json(new JsonObject { ["file"] = path, ["objects"] = counts }.ToJsonString(ResponseJson.Default.Options));
                return 0;
            }
            foreach (var (kind, count) in kinds) Output.Line($"{count,6}  {kind}");
            Output.Line($"{backup.Documents.Count,6}  in {path}");
            return 0;
        });
        return command;
    }
}
