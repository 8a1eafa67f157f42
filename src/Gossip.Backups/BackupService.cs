using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes;
using Gossip.Volumes.Backups;
using Gossip.Volumes.Peers;

namespace Gossip.Backups;

/// <summary>A node's part in backups and restores. Each request carries the repository's settings.</summary>
sealed class BackupService(VolumeContext context, BackupSources sources) : IVolumeFeature
{
    readonly BackupStore store = new(context.Cluster);
    readonly BackupScheduler scheduler = new(context, sources);
    readonly VolumeRestorer restorer = new(context);
    readonly TaskCompletionSource cleaned = new();
    CancellationToken stopping;

    public string Name => "backup";

    public BackupNodes Nodes { get; } = new(context);

    public async Task RunAsync(CancellationToken stop)
    {
        stopping = stop;
        await Task.Yield();
        Scratch.TryDelete(VolumeSaver.ScratchIn(context.Store));
        Scratch.TryDelete(SnapshotFetcher.ScratchIn(context.Store));
        cleaned.SetResult();
        await scheduler.RunAsync(stop);
    }

    public Task ServeAsync(string operation, JsonObject request, VolumeChannel channel, CancellationToken cancel) =>
        BackupCall.ServeAsync(channel, async (call, token) =>
        {
            await cleaned.Task.WaitAsync(token);
            var settings = BackupSettings.Read(request["settings"]);
            JsonNode? result = operation switch
            {
                // Nodes of 0.6.0 also send the second name.
                "backup.ready" or "backup.ready-to-check" => settings.Problem() ?? await Open(settings, call).Runner.ProblemAsync(token),
                "backup.run" => await RunNowAsync(settings, request, call, token),
                "backup.inspect" => await InspectAsync(settings, request, call, token),
                "backup.schedule" => await ScheduleAsync(settings, request, call, token),
                "backup.nodes" => await Nodes.DescribeAsync(settings, request["snapshot"].AsText(), call, token),
                "backup.filled" => await RestoredClaims.DescribeAsync(
                    context, request["claims"].Deserialize(RepositoryJson.Default.StringArray)!, token),
                _ => await UseAndMarkAsync(operation, Open(settings, call), request, call, token),
            };
            return result;
        }, cancel);

    async Task<JsonNode?> RunNowAsync(BackupSettings settings, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        await CatchUpWait.RunAsync(context, call, cancel); // The saved settings are among the objects.
        var added = ExclusionsOf(request, new VolumeExclusions([]));
        var result = await scheduler.RunNowAsync(settings, IsSet(request, "create"), added, call, cancel);
        return new JsonObject
        {
            ["index"] = JsonSerializer.SerializeToNode(result.Index, RepositoryJson.Default.BackupIndex),
            ["removed"] = result.Removed,
            ["pruneError"] = result.PruneError,
            ["exclude"] = Texts(added.Claims), // The CLI of 0.6.0 warns unless a response repeats these two options.
            ["ignoreExcludeLabel"] = added.IgnoresLabel,
            ["warnings"] = Texts([.. result.Warnings, .. BackupScope.Unmatched(added, await context.Cluster.LookAsync(cancel))]),
        };
    }

    async Task<JsonNode?> InspectAsync(BackupSettings settings, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        var (removed, warnings) = await scheduler.CheckNowAsync(settings, IsSet(request, "removeDamaged"), call, cancel);
        return new JsonObject { ["removed"] = Texts(removed), ["warnings"] = Texts(warnings) };
    }

    /// <summary>Whoever meets damage records it, so that the backup is no longer listed as complete.</summary>
    async Task<JsonNode?> UseAndMarkAsync(string operation, Restic restic, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        try
        {
            return await UseAsync(operation, restic, request, call, cancel);
        }
        catch (DamagedSnapshotException damaged)
        {
            try
            {
                var check = new RepositoryCheck(restic, await store.StatusAsync(cancel), store.Now, call);
                await check.MarkUnreadableAsync(damaged.Snapshot, cancel);
                if ((await store.SettingsAsync(cancel))?.Repository == restic.Runner.Settings.Repository)
                    await store.UpdateAsync((status, _) => check.Record(status, store.Now), cancel);
            }
            catch (IOException)
            {
                // A restore may have no right to write to the repository.
            }
            throw new VolumeException($"{damaged.Message}. Choose another from 'gossip backup list'");
        }
    }

    async Task<JsonNode?> UseAsync(string operation, Restic restic, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        var snapshot = request["snapshot"].AsText();
        switch (operation)
        {
            case "backup.check":
                await restic.CheckAsync(snapshot.Length > 0 ? snapshot : null, cancel);
                return BackupNodes.OwnHost();
            case "backup.list":
                call.Progress = "reading the repository";
                await restic.CheckAsync(null, cancel);
                return new JsonObject
                {
                    ["backups"] = JsonSerializer.SerializeToNode(await restic.ListAsync(cancel), RepositoryJson.Default.StoredBackupArray),
                    ["cluster"] = (await store.StatusAsync(cancel)).Cluster,
                };
            case "backup.read":
                call.Progress = "reading the backup";
                var name = request["file"].AsText();
                await DamagedSnapshotException.GuardAsync(
                    snapshot, name, restic.ReadAsync(snapshot, name, file => SendAsync(file, call, cancel), cancel));
                return null;
            case "backup.images" or "backup.some-images":
                var selection = operation == "backup.images" ? null : new ImageSelection(
                    request["namespaces"].Deserialize(RepositoryJson.Default.StringArray)!,
                    request["repositories"].Deserialize(RepositoryJson.Default.StringArray)!)
                {
                    Excluded = request["excluded"]?.Deserialize(RepositoryJson.Default.StringArray) ?? [],
                    Users = request["users"]?.Deserialize(RepositoryJson.Default.StringArray) ?? [],
                };
                await DamagedSnapshotException.GuardAsync(snapshot, "the images", restic.ReadAsync(
                    snapshot, BackupIndex.ImagesFile, tar => sources.Images(context).RestoreAsync(tar, selection, call, cancel), cancel));
                return null;
            case "backup.save":
                await restic.CheckAsync(snapshot, cancel);
                return await SaveAsync(restic, request, call, cancel);
            case "backup.try" when IsSet(request, "write"):
                return await FetcherOf(request).TryAsync(request["size"].AsInteger() ?? 0, cancel);
            case "backup.try":
                await FetcherOf(request).ReadThroughAsync(cancel);
                return false;
            case "backup.stage":
                await restorer.StageAsync(
                    request["volumes"]!.AsArray().Select(one => (UidOf(one!["claim"]), FetcherOf(one))),
                    () => call.SendAsync(new JsonObject { [BackupCall.ReadyField] = true }), cancel);
                return null;
            case "backup.restore":
                await restorer.RestoreAsync(UidOf(request["claim"]), FetcherOf(request), IsSet(request, "replace"), stopping, cancel);
                return await restic.KeepsHolesAsync(cancel);
            default:
                throw new VolumeException($"node {context.Cluster.Node} does not support {operation}: upgrade it");
        }

        SnapshotFetcher FetcherOf(JsonNode one) =>
            new(restic, context.Store, one["volume"].Deserialize(RepositoryJson.Default.SavedVolume)!, call);
    }

    async Task<JsonNode?> SaveAsync(Restic restic, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        var saver = new VolumeSaver(context, restic, request["tags"].Deserialize(RepositoryJson.Default.StringArray)!, call);
        try
        {
            var saved = await saver.SaveAsync([.. request["claims"]!.AsArray().Select(UidOf)], cancel);
            return JsonSerializer.SerializeToNode(saved, RepositoryJson.Default.SavedVolumeArray);
        }
        catch (IOException failed) when (IsSet(request, "maySkip")
            && failed is VolumeSkippedException or ResticException { SkippedFiles: true } or ResticException { Errors.IsFull: true })
        {
            return new JsonObject
            {
                [VolumeRound.SkippedField] = failed.Message,
                [VolumeRound.FullField] = failed is ResticException { Errors.IsFull: true },
            };
        }
    }

    /// <summary>Saves the settings. With a schedule, it first checks every node that would need them now.</summary>
    async Task<JsonNode?> ScheduleAsync(BackupSettings settings, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        var (saved, adopted) = (await store.SettingsAsync(cancel), request["adopt"].AsText());
        if (adopted.Length > 0 && saved is not null) return new JsonObject { ["isSaved"] = false };
        if (settings[BackupSchedule.Key] == "off") settings = settings.With(BackupSchedule.Key, "");
        // A trial restore must not write as the original, so the id waits for a schedule.
        var continued = settings.Schedule is null ? "" : settings[BackupSettings.ContinuesKey];
        if (adopted.Length > 0 || continued.Length > 0) settings = settings.With(BackupSettings.ContinuesKey, adopted);
        var exclusions = ExclusionsOf(request, await store.ExclusionsAsync(cancel));
        List<string> warnings = [];
        if (settings.Schedule is not null || IsSet(request, "create") && adopted.Length == 0)
        {
            call.Progress = "opening the repository";
            await Open(settings, call).OpenAsync(IsSet(request, "create"), cancel);
            warnings = await Nodes.CheckAsync(settings, call, cancel);
            warnings.AddRange(BackupScope.Uncovered(await context.Cluster.LookAsync(cancel)).Select(left => $"backups lack {left}"));
        }
        if (adopted.Length == 0) warnings.AddRange(BackupScope.Unmatched(exclusions, await context.Cluster.LookAsync(cancel)));
        var hasSettings = saved is not null || settings.Repository.Length > 0;
        // A schedule whose Secret somebody has spoiled can still be turned off.
        if (hasSettings && saved?.Problem() is null) settings.Checked();
        var status = await store.UpdateAsync((old, _) =>
        {
            var isFresh = settings.Schedule is null || saved?.Repository != settings.Repository;
            var next = isFresh ? old with { Error = "", PruneError = "", Failures = 0, Lacks = "", CheckError = "", Damage = "" } : old;
            next = next with { Undecided = request["undecided"].AsText() };
            return next with { Since = store.Now, Cluster = continued.Length > 0 ? continued : old.Cluster };
        }, cancel);
        if (hasSettings) await store.SaveAsync(settings, exclusions, cancel);
        return new JsonObject
        {
            ["isSaved"] = hasSettings,
            ["next"] = settings.Schedule?.DueAt(status!),
            ["exclude"] = Texts(exclusions.Claims),
            ["ignoreExcludeLabel"] = exclusions.IgnoresLabel,
            ["warnings"] = Texts(warnings),
        };
    }

    static async Task SendAsync(Stream file, BackupCall call, CancellationToken cancel)
    {
        var buffer = new byte[48 << 10];
        while (await file.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel) is > 0 and var count)
            await call.SendAsync(new JsonObject { ["data"] = Convert.ToBase64String(buffer, 0, count) });
    }

    Restic Open(BackupSettings settings, BackupCall call) => new(new ResticRunner(settings, context.Store, context.Cluster.Node, call));

    /// <param name="defaults">For what the request leaves out.</param>
    static VolumeExclusions ExclusionsOf(JsonObject request, VolumeExclusions defaults) =>
        new(request["exclude"].Deserialize(RepositoryJson.Default.StringArray) ?? defaults.Claims)
        {
            IgnoresLabel = request["ignoreExcludeLabel"] is null ? defaults.IgnoresLabel : IsSet(request, "ignoreExcludeLabel"),
        };

    static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];

    static bool IsSet(JsonObject request, string flag) => request[flag]?.GetValueKind() == JsonValueKind.True;

    static Uid UidOf(JsonNode? text) => Uid.TryParse(text.AsText()) ?? throw new VolumeException("a claim's uid is not valid");
}
