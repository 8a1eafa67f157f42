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
sealed record BackupResult(BackupIndex Index, IReadOnlyList<string> Claims, int Removed, string PruneError);

/// <summary>One backup. This node saves the objects and the images, each node saves its volumes, and the index comes last.</summary>
sealed class BackupRun(VolumeContext context, BackupSources sources, BackupSettings settings, BackupCall call)
{
    const int ParallelNodes = 8;

    readonly Restic restic = new(settings, context.Store, context.Cluster.Node);
    readonly BackupIndex index = new();
    readonly List<string> savedClaims = [];
    readonly Lock gate = new();
    string[] tags = [];

    public async Task<BackupResult> PerformAsync(string cluster, bool mayCreate, CancellationToken cancel)
    {
        if (!context.Cluster.IsSynced())
            throw new VolumeException($"node {context.Cluster.Node} has not heard from its peers yet: try again");
        call.Progress = "opening the repository";
        await restic.OpenAsync(mayCreate, cancel);
        var now = context.Cluster.Time.GetUtcNow();
        index.Id = string.Create(CultureInfo.InvariantCulture, $"{now:yyyyMMdd-HHmmss}-{RandomNumberGenerator.GetHexString(4, true)}");
        index.Policy = settings.Policy().ToJson().ToDictionary(one => one.Key, one => one.Value.AsText());
        tags = StoredBackup.TagsOf(index.Id, cluster, now);

        var objects = await SaveObjectsAsync(cancel);
        // Before the volumes: the image that seeds a volume is removed once the volume has its files.
        await sources.Images(context).SaveAsync(index, write => SaveAsync(BackupIndex.ImagesFile, "images", write, cancel), call, cancel);
        await SaveVolumesAsync(objects, cancel);

        call.Progress = "finishing the backup";
        using (var scratch = new Scratch(VolumeSaver.ScratchIn(context.Store)))
        {
            OwnerOnly.Write(scratch[BackupIndex.IndexFile], JsonSerializer.Serialize(index, RepositoryJson.Default.BackupIndex));
            await restic.SaveAsync(scratch[BackupIndex.IndexFile], [.. tags, .. StoredBackup.TagsOf(index)], _ => { }, cancel);
        }
        var all = await restic.ListAsync(cancel);
        if (Array.Find(all, one => one.Id == index.Id) is not { Index: not null } own || !index.Parts().All(own.Has))
            throw new VolumeException($"the repository lacks a part of backup {index.Id}: check that all nodes use the same one");
        StoredBackup[] expired = [.. settings.Retention?.Expired(all, own) ?? []];
        try
        {
            call.Progress = "removing old backups";
            if (expired.Length > 0) await restic.RemoveAsync(expired, cancel);
            return new BackupResult(index, savedClaims, expired.Length, "");
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException)
        {
            return new BackupResult(index, savedClaims, 0, failed.Message);
        }
    }

    async Task<JsonObject[]> SaveObjectsAsync(CancellationToken cancel)
    {
        call.Progress = "saving objects";
        var all = await sources.ListObjects(cancel);
        var view = await context.Cluster.LookAsync(cancel);
        index.NodePathClaims = BackupScope.NodePathClaims(all);
        index.Addresses = [.. FloatingPool.Of(view).Select(address => address.ToString())];
        var objects = BackupScope.Without(all, BackupScope.Finished(view));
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

    async Task SaveVolumesAsync(JsonObject[] objects, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var wanted = objects.Where(ClaimDocuments.IsClaim).Select(ClaimDocuments.NameOf)
            .Except(index.NodePathClaims).ToHashSet();
        var claims = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Where(claim => !claim.NameConflict)
            .Select(claim => (Name: $"{claim.Name.Namespace}/{claim.Name.Name}", Claim: claim)).Where(one => wanted.Contains(one.Name))
            .DistinctBy(one => one.Name).ToDictionary(one => one.Name, one => one.Claim);
        index.LeftOut.AddRange(BackupScope.Uncovered(view));
        await LeaveOutEmptyAsync(claims, view, cancel);
        var uses = view.Pods.Select(pod => ClaimGroup.MountedBy(pod).Select(claim => $"{pod.Namespace}/{claim}")).ToArray();
        var byNode = claims.Where(one => one.Value.LocalVolume is not null).GroupBy(one => one.Value.LocalVolume!.Node, one => one.Key);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ParallelNodes, CancellationToken = cancel };
        await Parallel.ForEachAsync(byNode, parallel, async (node, token) =>
        {
            foreach (var group in VolumeGroups.Of(node, uses))
                await SaveGroupAsync([.. group.Select(name => claims[name].LocalVolume!)], token);
        });
        index.Volumes.Sort((one, other) => string.CompareOrdinal(one.Claim, other.Claim));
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

    async Task SaveGroupAsync(LocalVolume[] volumes, CancellationToken cancel)
    {
        var request = new JsonObject
        {
            ["snapshot"] = index.ObjectsSnapshot,
            ["tags"] = JsonSerializer.SerializeToNode(tags, RepositoryJson.Default.StringArray),
            ["claims"] = new JsonArray([.. volumes.Select(volume => (JsonNode)volume.Uid.ToString())]),
        };
        try
        {
            var saved = (await new BackupNodes(context).CallAsync(volumes[0].Node, "backup.save", settings, request, cancel, message =>
            {
                if (message[BackupCall.ProgressField].AsText() is { Length: > 0 } progress) call.Progress = progress;
                return Task.CompletedTask;
            })).Deserialize(RepositoryJson.Default.SavedVolumeArray)!;
            lock (gate)
            {
                index.Volumes.AddRange(saved);
                index.Bytes += saved.Sum(volume => volume.Bytes);
                savedClaims.AddRange(volumes.Select(volume => volume.Uid.ToString()));
            }
        }
        catch (IOException failed)
        {
            lock (gate)
                foreach (var name in volumes.Select(volume => $"{volume.Claim.Namespace}/{volume.Claim.Name}"))
                {
                    index.MissingVolumes.Add(name);
                    index.Missing.Add($"the volume of {name} ({failed.Message})");
                }
        }
    }
}
