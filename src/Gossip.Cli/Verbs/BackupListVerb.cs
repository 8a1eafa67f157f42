using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Backups;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Verbs;

/// <summary>Lists the backups in a repository.</summary>
static class BackupListVerb
{
    public static async Task<int> RunAsync(BackupClient client, bool json, CancellationToken cancel)
    {
        var (backups, _) = await client.ListAsync(cancel);
        if (json)
        {
            Output.Json(new JsonArray([.. backups.Select(ToJson)]).ToJsonString(ResponseJson.Default.Options));
            return 0;
        }
        var table = new TextTable("ID", "TIME", "STATUS", "VOLUMES", "SIZE", "CLUSTER");
        foreach (var one in backups)
            table.Add(
                one.Id, Shown(one.Time), new Cell(StateOf(one), one.State == BackupState.Complete ? Tone.Good : Tone.Bad),
                one.Index is null ? "-" : $"{one.Volumes}", one.Index is null ? "-" : BackupCall.Size(one.Bytes), one.Cluster);
        if (backups.Length > 0) Screen.Draw(table.Draw());
        else Output.Note($"{client.Repository} has no backups: make one with 'gossip backup'");
        if (client.Policy[BackupSchedule.Key].Length > 0) Output.Note(BackupScheduleVerb.Describe(client));
        return 0;
    }

    public static string Shown(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    static string StateOf(StoredBackup backup) => backup.State.ToString().ToLowerInvariant();

    static JsonObject ToJson(StoredBackup backup) => new()
    {
        ["id"] = backup.Id,
        ["time"] = backup.Time.UtcDateTime,
        ["status"] = StateOf(backup),
        ["volumes"] = backup.Volumes,
        ["bytes"] = backup.Bytes,
        ["cluster"] = backup.Cluster,
    };
}
