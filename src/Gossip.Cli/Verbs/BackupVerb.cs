using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;

namespace Gossip.Cli.Verbs;

/// <summary>Saves a cluster's objects, and the data of its host apps, to one file.</summary>
static class BackupVerb
{
    public static Command Create()
    {
        var to = new Option<string>("--to") { Description = "The file to write; it must not exist yet", Required = true };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The key that encrypts the backup; default: ${ClusterKey.Variable}, then the installed or local key",
        };
        var plain = new Option<bool>("--plain") { Description = "Do not encrypt, so that kubectl can apply the file too" };
        var objectsOnly = ObjectsOnly();
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("backup", """
            Save the cluster's objects, queues, schedules and state to a file.

            Only you can read the file. Secrets and the data of host apps are encrypted. It
            leaves out nodes and derived data, such as status and the pods of workloads.
            Restore it with 'gossip restore'.

            Examples:
              gossip backup --to cluster.json --key-file cluster.key
              gossip restore --from cluster.json --key-file cluster.key
            """) { to, keyFile, plain, objectsOnly, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var path = parsed.GetValue(to)!;
            if (File.Exists(path)) throw NewFile.Taken("--to", path); // before the work; the write looks again
            var key = parsed.GetValue(plain) ? null : ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile));
            var backup = await ClusterBackup.OfAsync(node, cancel);
            using var download = new HostAppDownload();
            var hasHostApps = !parsed.GetValue(objectsOnly) && await download.StartAsync(node, cancel);
            var secret = hasHostApps ? "Secrets and the data of host apps" : "Secrets";
            if ((backup.HasSecrets || hasHostApps) && key is null && !parsed.GetValue(plain))
                throw new CliFailure(
                    $"the cluster has {(backup.HasSecrets ? "Secrets" : "queues, schedules or state")}. "
                    + "Pass --key-file to encrypt them, or --plain to leave them readable", 2);
            await NewFile.WriteAsync("--to", path, file => hasHostApps
                ? StatusLine.ShowAsync(async show =>
                {
                    var blocks = download.ReadAsync(bytes => show($"saving the data of host apps: {PushProgress.Size(bytes)}"), cancel);
                    await BackupFile.WriteAsync(file, backup, blocks, key?.Keyring);
                    return 0;
                }, parsed.GetValue(json))
                : file.WriteAsync(Encoding.UTF8.GetBytes(backup.ToJson(key?.Keyring) + "\n"), cancel).AsTask());
            if (parsed.GetValue(plain)) Output.Note($"{secret} in this file are not encrypted. Store it as safely as you store them");
            else if (backup.HasSecrets || hasHostApps)
                Output.Note($"{secret} are encrypted. Keep a copy of {key!.File ?? $"${ClusterKey.Variable}"}, even after a key rotation");
            Report(path, backup, hasHostApps ? download.Summary : null, download.LeftOut, parsed.GetValue(json));
            return 0;
        });
        return command;
    }

    public static Option<bool> ObjectsOnly() =>
        new("--objects-only") { Description = "Leave out the queues, schedules and state of host apps" };

    public static JsonObject ToJson(BackupSummary saved) =>
        new() { ["queueItems"] = saved.Items, ["schedules"] = saved.Schedules, ["states"] = saved.States };

    public static string Describe(BackupSummary saved) =>
        $"{Count(saved.Items, "queue item")}, {Count(saved.Schedules, "schedule")} and {Count(saved.States, "state")}";

    static string Count(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    static void Report(string path, ClusterBackup backup, BackupSummary? hostApps, string[] leftOut, bool json)
    {
        foreach (var missing in leftOut) Output.Note($"warning: the backup lacks {missing}");
        if (json)
        {
            var counts = new JsonObject(backup.Kinds.Select(kind => KeyValuePair.Create(kind.Kind, (JsonNode?)kind.Count)));
            var report = new JsonObject { ["file"] = path, ["objects"] = counts };
            if (hostApps is not null) report["hostApps"] = ToJson(hostApps);
            if (leftOut.Length > 0) report["leftOut"] = new JsonArray([.. leftOut.Select(missing => (JsonNode)missing)]);
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
            return;
        }
        foreach (var (kind, count) in backup.Kinds) Output.Line($"{count,6}  {kind}");
        Output.Line($"{backup.Documents.Count,6}  in {path}{(hostApps is null ? "" : $", with {Describe(hostApps)}")}");
    }
}
