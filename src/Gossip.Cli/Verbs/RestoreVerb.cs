using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Brings a backup back.</summary>
sealed class RestoreVerb
{
    readonly Option<string> from = new("--from") { Description = "A file written by 'gossip backup --to' or IGossipBackup" };

    readonly Option<string?> keyFile = new("--key-file")
    {
        Description = $"The key that the file was made with; default: ${ClusterKey.Variable}, then the installed or local key",
    };

    readonly Option<string?> id = new("--backup") { Description = "The id of a backup in the repository; default: latest" };
    readonly Option<string[]> volume = new("--volume") { Description = "Restore only the volume of this claim, as NAMESPACE/NAME" };
    readonly Option<string?> existing =
        new("--existing-volumes") { Description = "Whether to keep or replace a volume that the cluster has" };
    readonly Option<string[]> successor = new("--node") { Description = "Put what was on one node on another, as OLD=NEW" };
    readonly Option<bool> dryRun = new("--dry-run") { Description = "Check the backup against the cluster and change nothing" };
    readonly Option<string?> state = new("--state") { Description = "Whether to keep or replace a state that has data in the cluster" };
    readonly Option<bool> objectsOnly = BackupVerb.ObjectsOnly(), json = ServerOption.Json();
    readonly Option<string> server = ServerOption.Create();

    public static Command Create() => new RestoreVerb().Build();

    Command Build()
    {
        state.AcceptOnlyFromAmong("keep", "replace");
        existing.AcceptOnlyFromAmong("keep", "replace");
        var command = new Command("restore", """
            Restore a backup from a restic repository or a file.

            Checks the objects first. If any is invalid, nothing is changed. Creates or
            replaces each object, adds missing queue items, and deletes nothing else.
            A repository also has images and volumes, and no pod starts before its files
            are there. If a volume or a state exists already, you must choose what to keep.
            If a restore is interrupted, run it again.

            Examples:
              gossip restore --repository /mnt/backups --password-file backup.key
              gossip restore --volume shop/data --existing-volumes replace
              gossip restore --from cluster.json --key-file cluster.key
            """) { from, keyFile, id, volume, existing, successor, dryRun, state, objectsOnly, server, json };
        var repository = new RepositoryOptions(command);
        command.SetAction((parsed, cancel) =>
        {
            var ofRepository = repository.FirstGiven(parsed)
                ?? Array.Find<Option>([id, volume, existing], option => parsed.GetResult(option) is { Implicit: false })?.Name;
            if (parsed.GetValue(from) is not null)
                return ofRepository is null
                    ? FromFileAsync(parsed, cancel)
                    : throw new CliFailure($"{ofRepository} is for a restic repository, and --from names a file: pass only one", 2);
            return repository.HasRepository(parsed) || parsed.GetValue(id) is not null || parsed.GetValue(volume) is [_, ..]
                ? FromRepositoryAsync(parsed, repository, cancel)
                : throw new CliFailure("pass --from FILE or --repository. For the saved repository, pass '--backup latest' or --volume", 2);
        });
        return command;
    }

    async Task<int> FromFileAsync(ParseResult parsed, CancellationToken cancel)
    {
        using var backup = BackupFile.Open(parsed.GetValue(from)!, ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile)));
        using var node = server.Connect(parsed);
        using var patient = server.Connect(parsed, Timeout.InfiniteTimeSpan);
        var hostApps = HostAppsOf(backup, patient, parsed);
        var counts = hostApps is null ? default : await hostApps.CheckAsync(cancel);
        List<string> notes = [];
        VolumePlacement.Rename(backup.Objects.Documents, await SuccessorsAsync(parsed, node, cancel), notes);
        var plan = await RestorePlan.CheckAsync(backup.Objects, node, cancel);
        var warnings = await FileRestoreWarnings.OfAsync(backup.Objects, node, cancel);
        if (hostApps is not null && !backup.IsEncrypted) Output.Note("the data of host apps is not encrypted, so edits cannot be detected");
        if (!parsed.GetValue(dryRun))
        {
            // Objects go first: they include the options of queues.
            await plan.PerformAsync(Reporter(parsed), cancel);
            if (hostApps is not null) counts = await hostApps.PerformAsync(cancel);
        }
        foreach (var note in notes.Concat(warnings.Select(warning => $"warning: {warning}"))) Output.Note(note);
        Report(plan.Count, counts.Restored, counts.Kept, parsed, warnings.Count == 0 ? [] : new() { ["warnings"] = Texts(warnings) });
        return 0;
    }

    async Task<int> FromRepositoryAsync(ParseResult parsed, RepositoryOptions repository, CancellationToken cancel)
    {
        using var node = server.Connect(parsed, RepositoryOptions.Timeout);
        using var patient = server.Connect(parsed, Timeout.InfiniteTimeSpan);
        string[] only =
            [.. (parsed.GetValue(volume) ?? []).Select(name => name.Contains('/', StringComparison.Ordinal) ? name : $"default/{name}")];
        var (isWhole, report) = (only.Length == 0, Reporter(parsed));
        var (client, successors) = (repository.Connect(parsed, node, parsed.GetValue(json)), await SuccessorsAsync(parsed, node, cancel));
        using var backup = await RepositoryRestore.OpenAsync(client, parsed.GetValue(id) ?? BackupChoice.Latest, cancel);
        report($"backup {backup.Index.Id} in {client.Repository}");
        var volumes = new VolumeRestorePlan(node, client, backup.Index, parsed.GetValue(existing));
        await volumes.CheckAsync(backup.File.Objects, only, await backup.NodesAsync(cancel), successors, cancel);
        var hostApps = isWhole ? HostAppsOf(backup.File, patient, parsed) : null;
        var counts = hostApps is null ? default : await hostApps.CheckAsync(cancel);
        var plan = await RestorePlan.CheckAsync(new ClusterBackup(volumes.Documents), node, cancel);
        string[] lacks = isWhole ? [.. backup.Index.Missing, .. backup.Index.LeftOut] : [];
        foreach (var missing in lacks) Output.Note($"warning: the backup lacks {missing}");
        if (parsed.GetValue(dryRun)) volumes.Describe(report);
        else
        {
            await plan.PerformAsync(report, cancel, RepositoryRestore.ComesFirst);
            if (isWhole) await backup.RestoreImagesAsync(report, cancel);
            await volumes.PerformAsync(report, cancel);
            await plan.PerformAsync(report, cancel, item => !RepositoryRestore.ComesFirst(item));
            await volumes.ReleaseAsync(cancel);
            if (isWhole) await backup.AdoptAsync(cancel);
            if (hostApps is not null) counts = await hostApps.PerformAsync(cancel);
        }
        if (isWhole) await backup.WarnOfAddressesAsync(node, cancel);
        Report(plan.Count, counts.Restored, counts.Kept, parsed, new()
        {
            ["backup"] = backup.Index.Id,
            ["images"] = isWhole ? backup.Index.Images : 0,
            ["volumes"] = volumes.Outcomes,
            ["failures"] = Texts(volumes.Failures),
            ["leftOut"] = Texts(lacks),
        });
        return volumes.Failures.Count == 0 ? 0 : throw new CliFailure(
            "these volumes were not restored, and their pods wait. It is safe to run the restore again:", 1, volumes.Failures);
    }

    async Task<Dictionary<string, string>> SuccessorsAsync(ParseResult parsed, NodeClient node, CancellationToken cancel)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in parsed.GetValue(successor) ?? [])
            if (pair.Split('=') is not [{ Length: > 0 } old, { Length: > 0 } next] || !names.TryAdd(old, next))
                throw new CliFailure($"--node {pair}: write OLD=NEW, once for each old node", 2);
        return names.Count > 0 && await FileRestoreWarnings.NodesAsync(node, cancel) is { } known
            && names.Values.FirstOrDefault(name => !known.Contains(name)) is { } unknown
            ? throw new CliFailure($"--node: the cluster has no node {unknown}. 'gossip members' lists them", 2)
            : names;
    }

    HostAppRestore? HostAppsOf(BackupFile backup, NodeClient patient, ParseResult parsed) =>
        backup.HasHostApps && !parsed.GetValue(objectsOnly)
        ? new HostAppRestore(backup, patient, parsed.GetValue(state), isQuiet: parsed.GetValue(json))
        : null;

    Action<string> Reporter(ParseResult parsed) => parsed.GetValue(json) ? _ => { } : line => Output.Line(line);

    static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];

    /// <param name="report">Further fields for JSON.</param>
    void Report(int objects, BackupSummary? hostApps, int kept, ParseResult parsed, JsonObject report)
    {
        var isDry = parsed.GetValue(dryRun);
        if (parsed.GetValue(json))
        {
            (report["dryRun"], report["objects"]) = (isDry, objects);
            if (hostApps is not null) (report["hostApps"], report["keptStates"]) = (BackupVerb.ToJson(hostApps), kept);
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
            return;
        }
        if (hostApps is not null) Output.Line($"{BackupVerb.Describe(hostApps)} {(isDry ? "can be restored" : "restored")}.");
        if (kept > 0) Output.Line($"The cluster keeps its own state for {kept} of the singletons and shards.");
        if (isDry) Output.Line($"{objects} objects can be restored. Nothing was changed.");
    }
}
