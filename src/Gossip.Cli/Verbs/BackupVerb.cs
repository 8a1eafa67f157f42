using System.CommandLine;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;
using Gossip.Core.Ports;
using Gossip.Formats;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Verbs;

/// <summary>Saves a cluster to a restic repository, or its objects and the data of its host apps to one file.</summary>
static class BackupVerb
{
    const string Help = """
        Back up the cluster with restic, or its objects to a file.

        A repository gets the objects, volumes, pushed images, queues, schedules and
        state. The nodes need restic. --schedule saves the options in the cluster, and
        keeps the last 3 backups, 7 daily, 4 weekly and 6 monthly by default.
        A file has no volumes or images. Only you can read it, and its Secrets and the
        data of host apps are encrypted. Restore either with 'gossip restore'.

        Examples:
          gossip backup --schedule daily --repository /mnt/nfs --password-file key
          gossip backup
          gossip backup list
          gossip backup --verify
          gossip backup --to cluster.json --key-file cluster.key
        """;

    public static Command Create()
    {
        var list = new Argument<string?>("list") { Description = "List the repository's backups instead", Arity = ArgumentArity.ZeroOrOne };
        list.AcceptOnlyFromAmong("list");
        var schedule =
            new Option<string?>("--schedule") { Description = "When to back up: daily, '0 3 * * *' in UTC, '@every 6h', or off" };
        var exclude = new Option<string[]>("--exclude-volume")
        {
            Description = "Leave out the files of this claim, as NAMESPACE/NAME or NAMESPACE/*. --schedule saves the list; '' clears it",
        };
        var ignoreLabel = new Option<bool>("--ignore-exclude-label")
        {
            Description = $"Also save volumes with the label {VolumeExclusions.Label}. --schedule saves this; =false clears it",
        };
        var verify = new Option<bool>("--verify") { Description = "Check the repository and restore a backup on trial instead" };
        var id = new Option<string?>("--backup") { Description = "The id of the backup to verify; default: latest" };
        var removeDamaged = new Option<bool>("--remove-damaged") { Description = "Remove the backups that are damaged instead" };
        var to = new Option<string>("--to") { Description = "A new file to write instead, without volumes and images" };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The key that encrypts the file; default: ${ClusterKey.Variable}, then the installed or local key",
        };
        var plain = new Option<bool>("--plain") { Description = "Do not encrypt the file, so that kubectl can apply it too" };
        var (objectsOnly, server, json) = (ObjectsOnly(), ServerOption.Create(), ServerOption.Json());
        var command = new Command("backup", Help) { list, schedule, exclude, ignoreLabel, verify, id, removeDamaged };
        var repository = new RepositoryOptions(command, hasRetention: true);
        foreach (var option in (Option[])[to, keyFile, plain, objectsOnly, server, json]) command.Add(option);
        command.SetAction(async (parsed, cancel) =>
        {
            var (path, when, isList) = (parsed.GetValue(to), parsed.GetValue(schedule), parsed.GetValue(list) is not null);
            using var node = server.Connect(parsed, path is null ? RepositoryOptions.Timeout : null);
            string[] given =
            [
                .. isList ? (string[])[list.Name] : [],
                .. ((Option[])[verify, removeDamaged, schedule, exclude, ignoreLabel]).Where(IsGiven).Select(option => option.Name),
            ];
            if (IsGiven(id) && !IsGiven(verify)) throw new CliFailure("--backup names the backup to verify: add --verify", 2);
            if (path is not null)
                return (given.FirstOrDefault() ?? repository.FirstGiven(parsed)) is { } other
                    ? throw new CliFailure($"{other} is for a restic repository, and --to names a file: pass --repository instead", 2)
                    : await WriteAsync(
                        node, path, parsed.GetValue(keyFile), parsed.GetValue(plain), parsed.GetValue(objectsOnly), parsed.GetValue(json),
                        cancel);
            if (Array.Find<Option>([keyFile, plain, objectsOnly], IsGiven) is { } ofFile)
                throw new CliFailure($"{ofFile.Name} is for a backup file: name that with --to", 2);
            var client = repository.Connect(parsed, node, parsed.GetValue(json), when is null ? "" : BackupScheduleVerb.Read(when));
            if (given is [not ("--schedule" or "--exclude-volume" or "--ignore-exclude-label") and var action, ..]
                && (given.Length > 1 || client.Given.Retention is not null))
                throw new CliFailure($"{action} makes no backup: leave out {given.ElementAtOrDefault(1) ?? "the retention"}", 2);
            var excluded = new ExclusionOptions(
                IsGiven(exclude) ? ReadExclusions(parsed.GetValue(exclude)!) : null,
                IsGiven(ignoreLabel) ? parsed.GetValue(ignoreLabel) : null);
            var isJson = parsed.GetValue(json);
            return await (isList ? BackupListVerb.RunAsync(client, isJson, cancel)
                : parsed.GetValue(verify) ? BackupVerifyVerb.RunAsync(client, parsed.GetValue(id) ?? BackupChoice.Latest, isJson, cancel)
                : parsed.GetValue(removeDamaged) ? BackupVerifyVerb.RemoveDamagedAsync(client, isJson, cancel)
                : when is not null ? BackupScheduleVerb.RunAsync(client, excluded, isJson, cancel)
                : SaveAsync(client, excluded, isJson, cancel));

            bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
        });
        return command;
    }

    static JsonArray ReadExclusions(string[] names) =>
    [
        .. RepositoryOptions.Claims(names.Where(name => name.Length > 0)).Select(claim =>
            claim.Split('/') is [var space, var name] && Names.Label(space) is null && (name == "*" || Names.Subdomain(name) is null)
                ? (JsonNode)claim
                : throw new CliFailure($"--exclude-volume {claim}: write NAMESPACE/NAME of a claim, or NAMESPACE/*", 2)),
    ];

    public static Option<bool> ObjectsOnly() =>
        new("--objects-only") { Description = "Leave out the queues, schedules and state of host apps" };

    public static JsonObject ToJson(BackupSummary saved)
    {
        var json = new JsonObject { ["queueItems"] = saved.Items, ["schedules"] = saved.Schedules, ["states"] = saved.States };
        if (saved.Instances > 0) json["instances"] = saved.Instances;
        return json;
    }

    public static string Describe(BackupSummary saved) => (saved.Instances > 0 ? $"{Count(saved.Instances, "instance")}, " : "")
        + $"{Count(saved.Items, "queue item")}, {Count(saved.Schedules, "schedule")} and {Count(saved.States, "state")}";

    static async Task<int> WriteAsync(
        NodeClient node, string path, string? keyFile, bool isPlain, bool objectsOnly, bool json, CancellationToken cancel)
    {
        if (path.StartsWith("s3:", StringComparison.Ordinal) || Directory.Exists(path))
            throw new CliFailure($"--to {path}: name a new file. For a directory or S3, pass --repository instead", 2);
        if (File.Exists(path)) throw NewFile.Taken("--to", path); // before the work; the write looks again
        var key = isPlain ? null : ClusterKey.ReadOrFindKnown(keyFile);
        var lacks = await StatusLine.ShowAsync(show => CatchUpAsync(node, show, cancel), json);
        var backup = await ClusterBackup.OfAsync(node, cancel);
        using var download = new HostAppDownload();
        var hasHostApps = !objectsOnly && await download.StartAsync(node, cancel);
        var secret = hasHostApps ? "Secrets and the data of host apps" : "Secrets";
        if ((backup.HasSecrets || hasHostApps) && key is null && !isPlain)
            throw new CliFailure(
                $"the cluster has {(backup.HasSecrets ? "Secrets" : "queues, schedules or state")}. "
                + "Pass --key-file to encrypt them, or --plain to leave them readable", 2);
        await NewFile.WriteAsync("--to", path, file => hasHostApps
            ? StatusLine.ShowAsync(async show =>
            {
                var blocks = download.ReadAsync(bytes => show($"saving the data of host apps: {PushProgress.Size(bytes)}"), cancel);
                await BackupFile.WriteAsync(file, backup, blocks, key?.Keyring);
                return 0;
            }, json)
            : file.WriteAsync(Encoding.UTF8.GetBytes(backup.ToJson(key?.Keyring) + "\n"), cancel).AsTask());
        if (isPlain) Output.Note($"{secret} in this file are not encrypted. Store it as safely as you store them");
        else if (backup.HasSecrets || hasHostApps)
            Output.Note($"{secret} are encrypted. Keep a copy of {key!.File ?? $"${ClusterKey.Variable}"}, even after a key rotation");
        var nodePaths = backup.Documents.Where(one => one.Annotation(ObjectMeta.NodePath) == "true").Select(ClaimDocuments.NameOf)
            .Union(BackupScope.NodePathClaims(backup.Documents)).ToList();
        var claims = backup.Documents.Where(one => ClaimDocuments.IsClaim(one) && ClaimDocuments.NodeOf(one).Length > 0)
            .Count(one => !nodePaths.Contains(ClaimDocuments.NameOf(one)));
        foreach (var claim in nodePaths) Output.Note($"claim {claim} stands for paths of a node, whose files no backup saves");
        if (claims > 0) Output.Note($"the file lacks the contents of {Count(claims, "volume")}. To save those too, pass --repository");
        foreach (var document in backup.Documents) ObjectDetails.WarnOfRollout(ObjectDetails.AttachedTo(document));
        Report(path, backup, hasHostApps ? download.Summary : null, [.. lacks, .. download.LeftOut], json);
        return 0;
    }

    static async Task<string[]> CatchUpAsync(NodeClient node, Action<string> show, CancellationToken cancel)
    {
        try
        {
            return await CatchUpWait.RunAsync(ReadAsync, () => show(CatchUpWait.Progress), TimeProvider.System, cancel);
        }
        catch (VolumeException behind)
        {
            throw new CliFailure(behind.Message);
        }

        async Task<HealthProblems> ReadAsync()
        {
            // A user who may not list nodes can still make a backup.
            var (_, sync) = await node.TryAsync(HttpMethod.Get, "gossip/v1/members/sync", null, [HttpStatusCode.Forbidden], cancel);
            return new HealthProblems([]) { IsCatchingUp = IsSet("catchingUp"), IsCutOff = IsSet("cutOff") };

            bool IsSet(string field) => sync.Below(field)?.ToJsonString() == "true";
        }
    }

    static async Task<int> SaveAsync(BackupClient client, ExclusionOptions excluded, bool json, CancellationToken cancel)
    {
        var result = await excluded.CallAsync(client, "run", cancel);
        var index = result.Part("index").As(RepositoryJson.Default.BackupIndex);
        foreach (var left in index.LeftOut) Output.Note($"warning: {VolumeExclusions.WarningOf(left)}");
        if (result.Text("pruneError") is { Length: > 0 } error) Output.Note($"warning: old backups were not removed: {error}");
        if (client.Given.Repository.Length > 0) Output.Note(BackupScheduleVerb.WhatToKeep);
        if (json)
        {
            var report = result.Part("index").DeepClone();
            (report["repository"], report["removed"]) = (client.Repository, result.Number("removed"));
            Output.Json(report.ToJsonString(ResponseJson.Default.Options));
        }
        else
        {
            foreach (var volume in index.Volumes)
                Output.Line($"volume {volume.Claim} on node {volume.Node}: {BackupCall.Size(volume.Bytes)}"
                    + (volume.Stopped is { } why ? $", with its pods stopped because {why}" : ""));
            Output.Line($"Backup {index.Id} in {client.Repository} has {Count(index.Objects, "object")}, "
                + $"{Count(index.Volumes.Count, "volume")} and {Count(index.Images, "image")}"
                + (index.HostApps is { } saved ? $", with {Describe(saved)}." : "."));
            if (result.Number("removed") is > 0 and var removed) Output.Line($"Removed {Count(removed, "old backup")}.");
        }
        return index.Missing.Count == 0 ? 0 : throw new CliFailure($"backup {index.Id} is incomplete. It lacks:", 1, index.Missing);
    }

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
