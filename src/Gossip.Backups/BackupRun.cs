using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes;
using Gossip.Volumes.Backups;
using Gossip.Volumes.Moving;

namespace Gossip.Backups;

/// <param name="Claims">The uids of those whose volumes it has.</param>
/// <param name="Removed">How many old backups the retention removed.</param>
sealed record BackupResult(BackupIndex Index, IReadOnlyList<string> Claims, int Removed, string PruneError, string[] Warnings);

/// <param name="MayCreate">Never the saved repository: if its directory is not mounted, it would go to the wrong disk.</param>
/// <param name="Saved">The exclusions that are saved in the cluster.</param>
/// <param name="Added">Those of this backup alone.</param>
sealed record BackupRequest(bool MayCreate, bool IsScheduled, VolumeExclusions Saved, VolumeExclusions Added);

/// <summary>One backup. This node saves the objects and the images, each node saves its volumes, and the index comes last.</summary>
sealed class BackupRun(
    VolumeContext context, BackupSources sources, Restic restic, RepositoryCheck check, BackupRequest request, BackupCall call)
{
    readonly BackupSettings settings = restic.Runner.Settings;
    readonly BackupIndex index = new();
    string[] tags = [];

    public async Task<BackupResult> PerformAsync(string cluster, CancellationToken cancel)
    {
        call.Progress = "opening the repository";
        await restic.OpenAsync(request.MayCreate, cancel);
        // restic uploads nothing that its index lists, even if that data is lost.
        await check.RunAsync(cancel);
        index.LeftOut.AddRange(await CatchUpWait.RunAsync(context, call, cancel));
        var now = context.Cluster.Time.GetUtcNow();
        index.Id = string.Create(CultureInfo.InvariantCulture, $"{now:yyyyMMdd-HHmmss}-{RandomNumberGenerator.GetHexString(4, true)}");
        index.Policy = settings.Policy().ToJson().ToDictionary(one => one.Key, one => one.Value.AsText());
        index.Exclusions = [.. request.Saved.Claims];
        index.IgnoresExcludeLabel = request.Saved.IgnoresLabel == true;
        index.IsPartial = request.Added.Claims.Except(request.Saved.Claims).Any()
            || request is { Saved.IgnoresLabel: true, Added.IgnoresLabel: false };
        tags = StoredBackup.TagsOf(index.Id, cluster, now);

        var objects = await SaveObjectsAsync(cancel);
        // Before the volumes: the image that seeds a volume is removed once the volume has its files.
        await sources.Images(context).SaveAsync(index, write => SaveAsync(BackupIndex.ImagesFile, "images", write, cancel), call, cancel);
        var savedClaims = await SaveVolumesAsync(objects, cancel);

        call.Progress = "finishing the backup";
        using (var scratch = new Scratch(VolumeSaver.ScratchIn(context.Store)))
        {
            OwnerOnly.Write(scratch[BackupIndex.IndexFile], JsonSerializer.Serialize(index, RepositoryJson.Default.BackupIndex));
            await restic.SaveAsync(scratch[BackupIndex.IndexFile], [.. tags, .. StoredBackup.TagsOf(index)], _ => { }, cancel);
        }
        var all = await check.MarkAsync(cancel);
        if (Array.Find(all, one => one.Id == index.Id) is not { Index: not null } own || !index.Parts().All(own.Has))
            throw new VolumeException($"the repository lacks a part of backup {index.Id}: check that all nodes use the same one");
        if (own.State == BackupState.Damaged) throw new VolumeException($"the new backup needs data that is damaged: {check.Damage}");
        StoredBackup[] expired = [.. settings.Retention?.Expired(all, own) ?? []];
        try
        {
            call.Progress = "removing old backups";
            await check.RemoveAsync(expired, cancel);
            return new BackupResult(index, savedClaims, expired.Length, "", check.Warnings());
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException)
        {
            return new BackupResult(index, savedClaims, 0, failed.Message, check.Warnings());
        }
    }

    async Task<JsonObject[]> SaveObjectsAsync(CancellationToken cancel)
    {
        call.Progress = "saving objects";
        var all = await sources.ListObjects(cancel);
        var view = await context.Cluster.LookAsync(cancel);
        index.NodePathClaims = BackupScope.NodePathClaims(all);
        index.Addresses = [.. FloatingPool.Of(view).Select(address => address.ToString())];
        var objects = BackupScope.WithoutFinished(all);
        index.Objects = objects.Length;
        await sources.SaveObjects(objects, index, write => SaveAsync(BackupIndex.ObjectsFile, "objects", write, cancel), cancel);
        return objects;
    }

    async Task<string> SaveAsync(string file, string part, Func<Stream, Task> write, CancellationToken cancel)
    {
        var (snapshot, bytes) = await restic.SaveAsync(
            file, write, [.. tags, $"part={part}"], done => call.Progress = $"saving {part}: {BackupCall.Size(done)}", cancel);
        index.Bytes += bytes;
        return snapshot;
    }

    /// <returns>The uids of the claims whose volumes were saved.</returns>
    async Task<List<string>> SaveVolumesAsync(JsonObject[] objects, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var wanted = objects.Where(ClaimDocuments.IsClaim).Select(ClaimDocuments.NameOf)
            .Except(index.NodePathClaims).ToHashSet();
        var claims = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Where(claim => !claim.NameConflict)
            .Select(claim => (Name: $"{claim.Name.Namespace}/{claim.Name.Name}", Claim: claim)).Where(one => wanted.Contains(one.Name))
            .DistinctBy(one => one.Name).ToDictionary(one => one.Name, one => one.Claim);
        index.LeftOut.AddRange(BackupScope.Uncovered(view));
        foreach (var (name, why) in BackupScope.Excluded(objects, request.Saved.With(request.Added)))
            if (claims.Remove(name, out var claim) && claim.LocalVolume is not null)
                index.LeftOut.Add($"the volume of {name}, which a restore starts empty: {why}");
        await LeaveOutEmptyAsync(claims, view, cancel);
        var uses = view.Pods.Concat(SleepingPods.All(view))
            .Select(pod => ClaimGroup.MountedBy(pod).Select(claim => $"{pod.Namespace}/{claim}")).ToArray();
        var byNode = claims.Where(one => one.Value.LocalVolume is not null).GroupBy(one => one.Value.LocalVolume!.Node, one => one.Key);
        // Somebody waits for a backup that is not scheduled, and can end it.
        var round = new VolumeRound(context, restic, index, tags, TimeSpan.FromDays(request.IsScheduled ? 1 : 45), call);
        var groups = byNode.SelectMany(node => VolumeGroups.Of(node, uses));
        await round.SaveAsync(groups.Select(group => Array.ConvertAll(group, name => claims[name].LocalVolume!)), cancel);
        return round.SavedClaims;
    }

    async Task LeaveOutEmptyAsync(Dictionary<string, ObjectView> claims, ClusterView view, CancellationToken cancel)
    {
        StoredBackup[]? all = null;
        foreach (var (name, claim) in claims.Where(one => one.Value.LocalVolume is not null).ToArray())
        {
            var hasNode = view.Nodes.Any(node => node.Member.Name == claim.LocalVolume!.Node && !node.Member.IsWitness);
            if (WhyEmpty([]) is null || WhyEmpty(all ??= await restic.ListAsync(cancel)) is not { } why) continue;
            claims.Remove(name);
            index.LeftOut.Add($"the volume of {name}, which no pod has used: {why}");

            string? WhyEmpty(StoredBackup[] backups) => BackupScope.WhyEmpty(
                claim.LocalVolume!.State, hasNode, BackupScope.Annotation(claim, ClaimRestore.Unfinished),
                BackupScope.Annotation(claim, ClaimRestore.Finished), id => backups.Any(backup => backup.Id == id));
        }
    }
}
