using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Brings a backup back.</summary>
static class RestoreVerb
{
    public static Command Create()
    {
        var from = new Option<string>("--from") { Description = "A file written by 'gossip backup' or IGossipBackup", Required = true };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The key that the backup was made with; default: ${ClusterKey.Variable}, then the installed or local key",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Check the backup against the cluster and change nothing" };
        var state = new Option<string?>("--state") { Description = "Whether to keep or replace a state that has data in the cluster" };
        state.AcceptOnlyFromAmong("keep", "replace");
        var objectsOnly = BackupVerb.ObjectsOnly();
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("restore", """
            Restore the objects, queues, schedules and state in a backup.

            Checks the whole file first. If any item is invalid, nothing is changed.
            Creates or replaces each object, adds missing queue items, and deletes nothing.
            If a singleton or shard already has state, you must choose with --state.

            Examples:
              gossip restore --from cluster.json --key-file cluster.key
              gossip restore --from cluster.json --state replace
            """) { from, keyFile, dryRun, state, objectsOnly, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var backup = BackupFile.Open(parsed.GetValue(from)!, ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile)));
            using var node = server.Connect(parsed);
            using var patient = server.Connect(parsed, Timeout.InfiniteTimeSpan);
            var (isDry, asJson) = (parsed.GetValue(dryRun), parsed.GetValue(json));
            var hostApps = backup.HasHostApps && !parsed.GetValue(objectsOnly)
                ? new HostAppRestore(backup, patient, parsed.GetValue(state), isQuiet: asJson)
                : null;
            var counts = hostApps is null ? default : await hostApps.CheckAsync(cancel);
            var plan = await RestorePlan.CheckAsync(backup.Objects, node, cancel);
            if (hostApps is not null && !backup.IsEncrypted)
                Output.Note("the data of host apps is not encrypted, so edits cannot be detected");
            if (!isDry)
            {
                // Objects go first: they include the options of queues.
                await plan.PerformAsync(asJson ? _ => { } : line => Output.Line(line), cancel);
                if (hostApps is not null) counts = await hostApps.PerformAsync(cancel);
            }
            Report(plan.Count, counts.Restored, counts.Kept, isDry, asJson);
            return 0;
        });
        return command;
    }

    static void Report(int objects, BackupSummary? hostApps, int kept, bool isDry, bool json)
    {
        if (json)
        {
            var report = new JsonObject { ["dryRun"] = isDry, ["objects"] = objects };
            if (hostApps is not null) (report["hostApps"], report["keptStates"]) = (BackupVerb.ToJson(hostApps), kept);
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
            return;
        }
        if (hostApps is not null) Output.Line($"{BackupVerb.Describe(hostApps)} {(isDry ? "can be restored" : "restored")}.");
        if (kept > 0) Output.Line($"The cluster keeps its own state for {kept} of the singletons and shards.");
        if (isDry) Output.Line($"{objects} objects can be restored. Nothing was changed.");
    }
}
