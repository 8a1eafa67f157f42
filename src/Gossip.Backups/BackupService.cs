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
    readonly TaskCompletionSource cleaned = new();

    public string Name => "backup";

    public BackupNodes Nodes { get; } = new(context);

    public async Task RunAsync(CancellationToken stop)
    {
        await Task.Yield();
        Scratch.TryDelete(VolumeSaver.ScratchIn(context.Store));
        Scratch.TryDelete(VolumeRestorer.ScratchIn(context));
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
                "backup.ready" => settings.Problem() ?? Open(settings).Problem,
                "backup.run" => Json(await scheduler.RunNowAsync(settings, IsSet(request, "create"), call, token)),
                "backup.schedule" => await ScheduleAsync(settings, request, call, token),
                "backup.nodes" => await Nodes.DescribeAsync(settings, request["snapshot"].AsText(), call, token),
                "backup.filled" => await RestoredClaims.DescribeAsync(
                    context, request["claims"].Deserialize(RepositoryJson.Default.StringArray)!, token),
                _ => await UseAsync(operation, Open(settings), request, call, token),
            };
            return result;
        }, cancel);

    async Task<JsonNode?> UseAsync(string operation, Restic restic, JsonObject request, BackupCall call, CancellationToken cancel)
    {
        var snapshot = request["snapshot"].AsText();
        switch (operation)
        {
            case "backup.check":
                await restic.CheckAsync(snapshot.Length > 0 ? snapshot : null, cancel);
                return null;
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
                await restic.ReadAsync(snapshot, request["file"].AsText(), file => SendAsync(file, call, cancel), cancel);
                return null;
            case "backup.images":
                await restic.ReadAsync(
                    snapshot, BackupIndex.ImagesFile, tar => sources.Images(context).RestoreAsync(tar, call, cancel), cancel);
                return null;
            case "backup.save":
                await restic.CheckAsync(snapshot, cancel);
                var saver = new VolumeSaver(context, restic, request["tags"].Deserialize(RepositoryJson.Default.StringArray)!, call);
                var saved = await saver.SaveAsync([.. request["claims"]!.AsArray().Select(UidOf)], cancel);
                return JsonSerializer.SerializeToNode(saved, RepositoryJson.Default.SavedVolumeArray);
            case "backup.restore":
                var restorer =
                    new VolumeRestorer(context, restic, request["volume"].Deserialize(RepositoryJson.Default.SavedVolume)!, call);
                return await restorer.RestoreAsync(UidOf(request["claim"]), IsSet(request, "replace"), cancel);
            default:
                throw new VolumeException($"node {context.Cluster.Node} does not support {operation}: upgrade it");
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
        List<string> warnings = [];
        if (settings.Schedule is not null || IsSet(request, "create") && adopted.Length == 0)
        {
            call.Progress = "opening the repository";
            await Open(settings).OpenAsync(IsSet(request, "create"), cancel);
            warnings = await Nodes.CheckAsync(settings, call, cancel);
            warnings.AddRange(BackupScope.Uncovered(await context.Cluster.LookAsync(cancel)).Select(left => $"backups lack {left}"));
        }
        var hasSettings = saved is not null || settings.Repository.Length > 0;
        // A schedule whose Secret somebody has spoiled can still be turned off.
        if (hasSettings && saved?.Problem() is null) settings.Checked();
        var status = await store.UpdateAsync((old, _) =>
        {
            var isFresh = settings.Schedule is null || saved?.Repository != settings.Repository;
            var next = isFresh ? old with { Error = "", PruneError = "", Failures = 0 } : old;
            return next with { Since = store.Now, Cluster = continued.Length > 0 ? continued : old.Cluster };
        }, cancel);
        if (hasSettings) await store.SaveAsync(settings, cancel);
        return new JsonObject
        {
            ["isSaved"] = hasSettings,
            ["next"] = settings.Schedule?.DueAt(status!),
            ["warnings"] = new JsonArray([.. warnings.Select(warning => (JsonNode)warning)]),
        };
    }

    static async Task SendAsync(Stream file, BackupCall call, CancellationToken cancel)
    {
        var buffer = new byte[48 << 10];
        while (await file.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel) is > 0 and var count)
            await call.SendAsync(new JsonObject { ["data"] = Convert.ToBase64String(buffer, 0, count) });
    }

    Restic Open(BackupSettings settings) => new(settings, context.Store, context.Cluster.Node);

    static JsonObject Json(BackupResult result) => new()
    {
        ["index"] = JsonSerializer.SerializeToNode(result.Index, RepositoryJson.Default.BackupIndex),
        ["removed"] = result.Removed,
        ["pruneError"] = result.PruneError,
    };

    static bool IsSet(JsonObject request, string flag) => request[flag]?.GetValueKind() == JsonValueKind.True;

    static Uid UidOf(JsonNode? text) => Uid.TryParse(text.AsText()) ?? throw new VolumeException("a claim's uid is not valid");
}
