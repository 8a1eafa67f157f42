using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Volumes.Files;
using Gossip.Volumes.Moving;

namespace Gossip.Volumes.Api;

/// <summary>One row for each claim. The owners measure the use; all else is in this node's tables.</summary>
static class VolumeList
{
    static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(3);

    /// <param name="Usage">Null for a plain directory.</param>
    sealed record Measured(long? Used, VolumeUsage? Usage);

    /// <param name="namespace">Empty for all.</param>
    /// <param name="node">Empty for all.</param>
    /// <param name="measures">False leaves the bytes in use out, which is cheap enough to poll.</param>
    public static async Task<JsonObject> ReadAsync(
        VolumeContext context, string @namespace, string node, bool measures, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        ObjectView[] claims =
        [
            .. view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Where(claim => !claim.NameConflict
                && (@namespace.Length == 0 || claim.Name.Namespace == @namespace)
                && (node.Length == 0 || ClaimGroup.NodeOf(claim) == node)),
        ];
        var pods = (from pod in view.PodIndex.All.Concat(SleepingPods.All(view))
                    where !pod.HasEnded
                    from claim in ClaimGroup.MountedBy(pod).Distinct()
                    select (Claim: (pod.Namespace, claim), pod.Name)).ToLookup(use => use.Claim, use => use.Name);
        var used = await MeasureAsync(context, measures ? claims.Select(claim => claim.LocalVolume).OfType<LocalVolume>() : [], cancel);
        var saved = BackupStatus.Of(view).VolumeTimes();
        var cluster = new ClusterIndex(view);
        var rows = claims.Select(one =>
            Row(one, cluster, pods[(one.Name.Namespace, one.Name.Name)], used.GetValueOrDefault(one.Uid), saved));
        return new JsonObject { ["volumes"] = new JsonArray([.. rows]) };
    }

    static JsonObject Row(ObjectView claim, ClusterIndex cluster, IEnumerable<string> pods, Measured? now, Dictionary<string, long> saved)
    {
        var row = SurvivalJson.Of(claim, ClaimReport.Of(claim, cluster.NodeStates, now?.Usage));

        // Scripts take it for a fresh figure, so the stored one of a node that is down stays out.
        row["used"] = now?.Used ?? now?.Usage?.Used;
        row["persistentVolume"] = claim.Volume.Length > 0 ? claim.Volume : null;
        row["nextReplica"] = NextReplicaOf(claim.LocalVolume, cluster);
        row["pods"] = new JsonArray([.. pods.Distinct().Select(pod => (JsonNode)pod)]);
        if (PodStorage.Annotation(claim, ObjectMeta.NodePath) == "true") row["nodePath"] = true;
        row["lastBackup"] = saved.TryGetValue(claim.Uid.ToString(), out var at) ? ShownTime.Of(at) : null;
        return row.WithRisks(cluster.Survival.OfClaim(claim));
    }

    /// <summary>The node that is getting a copy. What an owner that is down last reported does not count.</summary>
    static string? NextReplicaOf(LocalVolume? volume, ClusterIndex cluster) =>
        volume is { IsReplicated: true, Replica: { } status } && cluster.NodeStates.IsLive(volume.Node)
        && (status.IsInSync ? status.Successor : status.Node) is { Length: > 0 } next && cluster.NodeStates.IsLive(next)
            ? next
            : null;

    static async Task<IReadOnlyDictionary<Uid, Measured>> MeasureAsync(
        VolumeContext context, IEnumerable<LocalVolume> volumes, CancellationToken cancel)
    {
        var used = new ConcurrentDictionary<Uid, Measured>();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(MeasureTimeout);
        var token = timeout.Token;
        var calls = Task.WhenAll(volumes.GroupBy(volume => volume.Node).Select(async own =>
        {
            var request = new JsonObject { ["claims"] = new JsonArray([.. own.Select(volume => (JsonNode)volume.Uid.ToString())]) };
            await using var channel = await context.Peers.OpenAsync(own.Key, FilesFeature.Usage, request, token);
            while (await channel.ReadAsync(token) is { Count: > 0 } frame)
                used[FilesFeature.ClaimOf(frame["claim"])] = new((long?)frame["used"], VolumeUsage.Parse((string?)frame["usage"] ?? ""));
        }));
        // A node that is down, old or slow only leaves its figures out.
        await calls.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return used;
    }
}
