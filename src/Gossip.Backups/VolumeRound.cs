using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Tables.Claims;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>Has the nodes save their volumes for one backup. What goes wrong in one namespace does not keep the others out.</summary>
/// <param name="namespaceTimeout">For the volumes that one namespace has on one node.</param>
sealed class VolumeRound(
    VolumeContext context, Restic restic, BackupIndex index, string[] tags, TimeSpan namespaceTimeout, BackupCall call)
{
    /// <summary>In the response to <c>backup.save</c>, in place of the volumes.</summary>
    public const string SkippedField = "skipped", FullField = "isFull";

    const int ParallelNodes = 8;

    /// <param name="IsOwn">Its cause lies in the volumes' namespace.</param>
    /// <param name="IsFull">The repository had no room.</param>
    sealed record Failure(LocalVolume[] Volumes, string Why, bool IsOwn, bool IsFull = false);

    readonly List<Failure> failures = [];
    readonly Lock gate = new();

    /// <summary>The uids of the claims whose volumes were saved.</summary>
    public List<string> SavedClaims { get; } = [];

    /// <summary>Records the outcome in the index.</summary>
    /// <param name="groups">Each has volumes of one node that pods use together.</param>
    public async Task SaveAsync(IEnumerable<LocalVolume[]> groups, CancellationToken cancel)
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ParallelNodes, CancellationToken = cancel };
        await Parallel.ForEachAsync(groups.GroupBy(group => group[0].Node), parallel, async (ofNode, token) =>
        {
            foreach (var ofNamespace in ofNode.GroupBy(group => group[0].Claim.Namespace))
            {
                var started = Stopwatch.GetTimestamp();
                foreach (var group in ofNamespace) await SaveGroupAsync(group, namespaceTimeout - Stopwatch.GetElapsedTime(started), token);
            }
        });
        await RetryAfterFullAsync(cancel);
        var view = await context.Cluster.LookAsync(cancel);
        foreach (var failure in failures)
        {
            // An editor can delete a claim at any time, and make one that no node can provide.
            var isOwn = failure.IsOwn && (!failure.IsFull || HasRoomForOthers(failure.Volumes[0]))
                || failure.Volumes.All(volume => volume.State == FilesState.New)
                || failure.Volumes.Any(volume => view.ObjectIndex.Find(volume.Uid) is not { Deleting: false });
            foreach (var name in failure.Volumes.Select(volume => $"{volume.Claim.Namespace}/{volume.Claim.Name}"))
            {
                index.MissingVolumes.Add(name);
                index.Missing.Add($"the volume of {name} ({failure.Why})");
                if (isOwn) index.SkippedVolumes.Add(name);
            }
        }
        index.Volumes.Sort((one, other) => string.CompareOrdinal(one.Claim, other.Claim));
    }

    /// <summary>Otherwise it may be the node's disk or the repository that is full, and not the volume that is too large.</summary>
    bool HasRoomForOthers(LocalVolume failed) =>
        index.Volumes.Exists(saved => saved.Node == failed.Node && saved.Claim.Split('/')[0] != failed.Claim.Namespace);

    /// <summary>One volume that is too large fails all that follow it, until what it uploaded is removed.</summary>
    async Task RetryAfterFullAsync(CancellationToken cancel)
    {
        var full = failures.FindAll(failure => failure.IsFull);
        if (full.Count == 0 || !await TryPruneAsync(cancel) || full.Count == 1) return;
        foreach (var failure in full)
        {
            failures.Remove(failure);
            if (!await SaveGroupAsync(failure.Volumes, namespaceTimeout, cancel) && !await TryPruneAsync(cancel)) return;
        }
    }

    async Task<bool> TryPruneAsync(CancellationToken cancel)
    {
        try
        {
            call.Progress = "freeing space in the repository";
            await restic.PruneAsync(isFull: true, cancel);
            return true;
        }
        catch (IOException)
        {
            return false; // the volumes' errors say that it is full
        }
    }

    async Task<bool> SaveGroupAsync(LocalVolume[] volumes, TimeSpan timeout, CancellationToken cancel)
    {
        var request = new JsonObject
        {
            ["snapshot"] = index.ObjectsSnapshot,
            ["tags"] = JsonSerializer.SerializeToNode(tags, RepositoryJson.Default.StringArray),
            ["claims"] = new JsonArray([.. volumes.Select(volume => (JsonNode)volume.Uid.ToString())]),
            ["maySkip"] = true,
        };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero);
        try
        {
            var result = await new BackupNodes(context).CallAsync(
                volumes[0].Node, "backup.save", restic.Runner.Settings, request, limit.Token, ShowProgress);
            if (result is JsonObject skipped)
                return Fail(new Failure(volumes, skipped[SkippedField].AsText(), IsOwn: true, (bool?)skipped[FullField] == true));
            var saved = result.Deserialize(RepositoryJson.Default.SavedVolumeArray)!;
            lock (gate)
            {
                index.Volumes.AddRange(saved);
                index.Bytes += saved.Sum(volume => volume.Bytes);
                SavedClaims.AddRange(volumes.Select(volume => volume.Uid.ToString()));
            }
            return true;
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return Fail(limit.IsCancellationRequested
                ? new Failure(volumes, "its namespace took too long: run 'gossip backup', which waits, or leave it out", IsOwn: true)
                : new Failure(volumes, failed.Message, IsOwn: false));
        }
    }

    bool Fail(Failure failure)
    {
        lock (gate) failures.Add(failure);
        return false;
    }

    Task ShowProgress(JsonObject message)
    {
        if (message[BackupCall.ProgressField].AsText() is { Length: > 0 } progress) call.Progress = progress;
        return Task.CompletedTask;
    }
}
