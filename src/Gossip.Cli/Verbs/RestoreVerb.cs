using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Node.Draining;
using Gossip.Volumes.Backups;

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
    readonly Option<string[]> namespaces = new("--namespace", "-n") { Description = "Restore only this namespace" };
    readonly Option<string?> application = new("--application") { Description = "Restore only this application, as 'gossip ps' names it" };
    readonly Option<string[]> excluded = new("--exclude-namespace") { Description = "Restore everything but this namespace" };

    readonly Option<string?> takeOver = new("--take-over")
    {
        Description = "Whether this cluster gets the old one's backup schedule and floating addresses; default: ask",
    };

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
        takeOver.AcceptOnlyFromAmong("yes", "no");
        existing.AcceptOnlyFromAmong("keep", "replace");
        var command = new Command("restore", """
            Restore a backup from a restic repository or a file.

            Checks the objects first. If any is invalid, nothing is changed. Creates or
            replaces each object, adds missing queue items, and deletes nothing else.
            A repository also has images and volumes, and no pod starts before its files
            are there. If a volume or a state exists already, you must choose what to keep.
            No volume is replaced until all the new files are whole. If a restore is
            interrupted, run it again.

            Examples:
              gossip restore --repository /mnt/backups --password-file backup.key
              gossip restore --namespace shop --existing-volumes replace
              gossip restore --volume shop/data --existing-volumes replace
              gossip restore --from cluster.json --key-file cluster.key
            """)
        {
            from, keyFile, id, namespaces, application, volume, excluded, existing, successor, takeOver, dryRun, state, objectsOnly,
            server, json,
        };
        var repository = new RepositoryOptions(command);
        command.SetAction((parsed, cancel) =>
        {
            var ofRepository = repository.FirstGiven(parsed)
                ?? FirstGiven(parsed, id, volume, existing, namespaces, application, excluded, takeOver);
            if (parsed.GetValue(from) is not null)
                return ofRepository is null
                    ? FromFileAsync(parsed, cancel)
                    : throw new CliFailure($"{ofRepository} is for a restic repository, and --from names a file: pass only one", 2);
            return repository.HasRepository(parsed) || FirstGiven(parsed, id, volume, namespaces, application) is not null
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
        var counts = hostApps is null ? null : await hostApps.CheckAsync(cancel);
        List<string> notes = [];
        VolumePlacement.Rename(backup.Objects.Documents, await SuccessorsAsync(parsed, node, cancel), notes);
        notes.AddRange(await EmptyDirectories.PrepareFileAsync(backup.Objects.Documents, node, cancel));
        var plan = await RestorePlan.CheckAsync(backup.Objects, node, cancel);
        var access = WarnOfAccess(plan, isWhole: true);
        var warnings = await FileRestoreWarnings.OfAsync(backup.Objects, node, cancel);
        if (hostApps is not null && !backup.IsEncrypted) Output.Note("the data of host apps is not encrypted, so edits cannot be detected");
        if (plan.LacksMoveSetting) await new MoveClient(node).RemoveDefaultAsync(parsed.GetValue(dryRun), cancel);
        if (!parsed.GetValue(dryRun))
        {
            // Objects go first: they include the options of queues.
            await plan.PerformAsync(Reporter(parsed), cancel);
            if (hostApps is not null) counts = await hostApps.PerformAsync(cancel);
        }
        foreach (var note in notes.Concat(warnings.Select(warning => $"warning: {warning}"))) Output.Note(note);
        var fields = new JsonObject { ["returningAccess"] = Texts(access) };
        if (warnings.Count > 0) fields["warnings"] = Texts(warnings);
        Report(plan.Count, counts, parsed, fields);
        return 0;
    }

    async Task<int> FromRepositoryAsync(ParseResult parsed, RepositoryOptions repository, CancellationToken cancel)
    {
        var scope = ScopeOf(parsed);
        var (isDry, report) = (parsed.GetValue(dryRun), Reporter(parsed));
        using var node = server.Connect(parsed, RepositoryOptions.Timeout);
        using var patient = server.Connect(parsed, Timeout.InfiniteTimeSpan);
        var (client, successors) = (repository.Connect(parsed, node, parsed.GetValue(json)), await SuccessorsAsync(parsed, node, cancel));
        using var backup = await RepositoryRestore.OpenAsync(client, parsed.GetValue(id) ?? BackupChoice.Latest, scope, cancel);
        report($"backup {backup.Index.Id} in {client.Repository}");
        var selection = scope.Select(backup.File.Objects.Documents)
            ?? throw new CliFailure($"backup {backup.Index.Id} has no {scope}. Leave out --backup to use the latest that has", 2);
        var volumes = await PlanVolumesAsync(parsed, node, client, backup, scope, selection, successors, cancel);
        var hostApps = scope.IsWhole ? HostAppsOf(backup.File, patient, parsed) : null;
        var counts = hostApps is null ? null : await hostApps.CheckAsync(cancel);
        var objects = backup.File.Objects with { Documents = volumes.Documents };
        var plan = await RestorePlan.CheckAsync(objects, node, cancel, selection.Needed);
        var access = WarnOfAccess(plan, scope.IsWhole);
        var lacks = Lacks(backup.Index, scope, selection);
        foreach (var missing in lacks) Output.Note($"warning: the backup lacks {missing}");
        foreach (var space in backup.Index.SkippedVolumes.Select(claim => claim.Split('/')[0]).Distinct().Where(_ => scope.IsWhole))
            Output.Note($"to get all of namespace {space} from an earlier backup, restore it with '--namespace {space}'");
        var takeover = scope.IsWhole ? new ClusterTakeover(node, client, backup.Index, backup.Stored.Cluster) : null;
        var mayAsk = !isDry && !parsed.GetValue(json) && !Console.IsInputRedirected && !Console.IsErrorRedirected;
        if (takeover is not null) await takeover.DecideAsync(parsed.GetValue(takeOver), backup.OwnCluster, mayAsk, cancel);
        await using var staging = new VolumeStaging(client);
        var images = selection.Images is { IsEmpty: true } ? [] : backup.ImagesPart();
        await ProveWholeAsync(staging, [.. volumes.Fills], images, plan, isDry, cancel);
        await volumes.CheckStrandedAsync(cancel);
        if (scope.IsWhole && plan.LacksMoveSetting) await new MoveClient(node).RemoveDefaultAsync(isDry, cancel);
        if (isDry)
        {
            volumes.Describe(report);
            takeover?.WarnOfAddresses();
        }
        else
        {
            await plan.WriteAsync(RepositoryRestore.ComesFirst, report, cancel);
            await backup.RestoreImagesAsync(selection.Images, report, cancel);
            await volumes.PerformAsync(report, cancel);
            await plan.PerformAsync(report, cancel, volumes.Recreated);
            await volumes.ReleaseAsync(cancel);
            if (hostApps is not null) counts = await hostApps.PerformAsync(cancel);
            if (takeover is not null) await takeover.PerformAsync(report, cancel);
        }
        Report(plan.Count, counts, parsed, new()
        {
            ["backup"] = backup.Index.Id,
            ["images"] = scope.IsWhole ? backup.Index.Images : scope.Volumes.Length > 0 ? 0 : null,
            ["volumes"] = volumes.Outcomes,
            ["failures"] = Texts(volumes.Failures),
            ["leftOut"] = Texts(lacks),
            ["returningAccess"] = Texts(access),
        });
        return volumes.Failures.Count == 0 ? 0 : throw new CliFailure(
            "these volumes were not restored, and their pods wait. It is safe to run the restore again:", 1, volumes.Failures);
    }

    /// <summary>Nothing can have been revoked in a new cluster.</summary>
    static string[] WarnOfAccess(RestorePlan plan, bool isWhole)
    {
        string[] warnings = isWhole && plan.OnlyCreates ? [] : [.. plan.AccessWarnings()];
        foreach (var warning in warnings) Output.Note($"warning: {warning}");
        return warnings;
    }

    RestoreScope ScopeOf(ParseResult parsed)
    {
        if (FirstGiven(parsed, namespaces, application) is { } part && FirstGiven(parsed, volume) is not null)
            throw new CliFailure($"--volume restores no other object: leave out {part}, and write the claim as NAMESPACE/NAME", 2);
        if (FirstGiven(parsed, namespaces, application, volume) is { } only && FirstGiven(parsed, excluded, takeOver) is { } whole)
            throw new CliFailure($"{whole} is for a restore of the whole cluster: leave out {only}", 2);
        return new RestoreScope(
            parsed.GetValue(namespaces) ?? [], parsed.GetValue(application), RepositoryOptions.Claims(parsed.GetValue(volume) ?? []),
            parsed.GetValue(excluded) ?? []);
    }

    async Task<VolumeRestorePlan> PlanVolumesAsync(
        ParseResult parsed, NodeClient node, BackupClient client, RepositoryRestore backup, RestoreScope scope, RestoreSelection selection,
        Dictionary<string, string> successors, CancellationToken cancel)
    {
        var present = await VolumeRestorePlan.PresentAsync(node, cancel);
        var wanted = scope.Volumes.Length > 0 ? scope.Volumes : selection.Claims;
        if (parsed.GetValue(existing) == "replace"
            && wanted.Intersect(backup.DamagedVolumes).FirstOrDefault(present.ContainsKey) is { } lost)
            throw new CliFailure($"the volume of {lost} is damaged in backup {backup.Index.Id}. Nothing was changed.", 2,
                "Choose another from 'gossip backup list'.");
        var needed = selection.Needed.Where(one => !ClaimDocuments.IsClaim(one) || !present.ContainsKey(ClaimDocuments.NameOf(one)));
        var volumes = new VolumeRestorePlan(node, client, backup.Index, parsed.GetValue(existing));
        var nodes = await backup.NodesAsync(cancel);
        volumes.Check(new ClusterBackup([.. needed, .. selection.Own]), scope.Volumes, present, nodes, successors);
        return volumes;
    }

    /// <summary>A restore that replaces nothing has nothing to harm, so it does not read the data twice.</summary>
    static async Task ProveWholeAsync(
        VolumeStaging staging, PlannedFill[] fills, SavedVolume[] images, RestorePlan plan, bool isDry, CancellationToken cancel)
    {
        if (!isDry && !plan.ReplacesObjects && !fills.Any(fill => fill.Live is not null || fill.DeletesClaim)) return;
        try
        {
            await staging.ReadAsync([.. images, .. fills.Where(fill => isDry || fill.Live is null).Select(fill => fill.Saved)], cancel);
            if (!isDry) await staging.StageAsync(fills, cancel);
        }
        catch (CliFailure failed)
        {
            throw new CliFailure("the backup cannot be restored, and nothing was changed:", 1, failed.Message);
        }
    }

    /// <summary>Of a part, the lines that name its claims.</summary>
    static string[] Lacks(BackupIndex index, RestoreScope scope, RestoreSelection selection) => scope.Volumes.Length > 0 ? [] :
    [
        .. index.Missing.Concat(index.LeftOut).Where(line => scope.IsWhole || line.StartsWith("the pushed images", StringComparison.Ordinal)
            || line.Split([' ', ',']).Intersect(selection.Claims).Any()),
    ];

    static string? FirstGiven(ParseResult parsed, params Option[] options) =>
        Array.Find(options, option => parsed.GetResult(option) is { Implicit: false })?.Name;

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
    void Report(int objects, RestoredHostApps? hostApps, ParseResult parsed, JsonObject report)
    {
        var isDry = parsed.GetValue(dryRun);
        if (parsed.GetValue(json))
        {
            (report["dryRun"], report["objects"]) = (isDry, objects);
            if (hostApps is not null)
            {
                report["hostApps"] = BackupVerb.ToJson(hostApps.Restored);
                report["keptStates"] = hostApps.Kept;
                report["keptStateNames"] = Texts(hostApps.KeptNames);
            }
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
            return;
        }
        if (hostApps is not null) Output.Line($"{BackupVerb.Describe(hostApps.Restored)} {(isDry ? "can be restored" : "restored")}.");
        if (hostApps?.Kept > 0)
            Output.Line($"The cluster keeps its own state for {hostApps.Kept} of the singletons, shards and instances.");
        if (hostApps?.KeptNames is [_, ..] names) Output.Line($"Kept: {GroupTexts.Names(names)}");
        if (isDry) Output.Line($"{objects} objects can be restored. Nothing was changed.");
    }
}
