using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Volumes.Files;
using Gossip.Volumes.Moving;

namespace Gossip.Volumes.Api;

/// <summary>One row for each claim. All but the use comes from this node's tables, so it is there while the owner is down.</summary>
static class VolumeList
{
    static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(3);

    /// <param name="namespace">Empty for all.</param>
    /// <param name="node">Empty for all.</param>
    public static async Task<JsonObject> ReadAsync(VolumeContext context, string @namespace, string node, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        ObjectView[] claims =
        [
            .. view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Where(claim => !claim.NameConflict
                && (@namespace.Length == 0 || claim.Name.Namespace == @namespace)
                && (node.Length == 0 || ClaimGroup.NodeOf(claim) == node)),
        ];
        var pods = (from pod in view.PodIndex.All
                    where !pod.HasEnded
                    from claim in ClaimGroup.MountedBy(pod).Distinct()
                    select (Claim: (pod.Namespace, claim), pod.Name)).ToLookup(use => use.Claim, use => use.Name);
        var used = await MeasureAsync(context, claims.Select(claim => claim.LocalVolume).OfType<LocalVolume>(), cancel);
        var saved = BackupStatus.Of(view).VolumeTimes();
        var rows = claims.Select(one => Row(one, view, pods[(one.Name.Namespace, one.Name.Name)], used.GetValueOrDefault(one.Uid), saved));
        return new JsonObject { ["volumes"] = new JsonArray([.. rows]) };
    }

    static JsonObject Row(ObjectView claim, ClusterView view, IEnumerable<string> pods, long? used, Dictionary<string, long> saved) => new()
    {
        ["namespace"] = claim.Name.Namespace,
        ["name"] = claim.Name.Name,
        ["status"] = StatusOf(claim, view),
        ["size"] = ClaimTerms.Read(path => claim[path] ?? default).Storage,
        ["used"] = used,
        ["node"] = ClaimGroup.NodeOf(claim),
        ["persistentVolume"] = claim.Volume.Length > 0 ? claim.Volume : null,
        ["replicated"] = claim.LocalVolume is { IsReplicated: true },
        ["replica"] = claim.LocalVolume is { IsReplicated: true, Replica: { IsInSync: true } replica } ? replica.Node : null,
        ["pods"] = new JsonArray([.. pods.Distinct().Select(pod => (JsonNode)pod)]),
        ["lastBackup"] = saved.TryGetValue(claim.Uid.ToString(), out var at) ? ShownTime.Of(at) : null,
    };

    static string StatusOf(ObjectView claim, ClusterView view) =>
        claim.Deleting ? "Terminating"
        : claim.WhyLost is not null ? "Lost"
        : ClaimGroup.NodeOf(claim) is not { } node ? claim.Volume.Length > 0 ? "Bound" : "Pending"
        : !view.Nodes.Any(one => one.Member.Name == node && one.Member.IsLive) ? "NodeDown"
        : claim.LocalVolume is { IsReplicated: true, Replica: not { IsInSync: true } } ? "Degraded" : "Bound";

    static async Task<IReadOnlyDictionary<Uid, long?>> MeasureAsync(
        VolumeContext context, IEnumerable<LocalVolume> volumes, CancellationToken cancel)
    {
        var used = new ConcurrentDictionary<Uid, long?>();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(MeasureTimeout);
        var token = timeout.Token;
        var calls = Task.WhenAll(volumes.GroupBy(volume => volume.Node).Select(async own =>
        {
            var request = new JsonObject { ["claims"] = new JsonArray([.. own.Select(volume => (JsonNode)volume.Uid.ToString())]) };
            await using var channel = await context.Peers.OpenAsync(own.Key, FilesFeature.Usage, request, token);
            while (await channel.ReadAsync(token) is { Count: > 0 } frame)
                used[FilesFeature.ClaimOf(frame["claim"])] = (long?)frame["used"];
        }));
        // A node that is down, old or slow only leaves its figures out.
        await calls.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return used;
    }
}
