using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Volumes;
using Gossip.Volumes.Backups;
using Gossip.Volumes.Moving;

namespace Gossip.Backups;

/// <summary>Tells a restore which workloads use the claims that it has filled, and whether their pods are outdated.</summary>
static class RestoredClaims
{
    /// <summary>Runs on the node of the claims, because its view decides which pods start.</summary>
    /// <returns>The workloads whose pods use them.</returns>
    public static async Task<JsonNode?> DescribeAsync(VolumeContext context, string[] claims, CancellationToken cancel)
    {
        foreach (var owner in Users(await context.Cluster.LookAsync(cancel)))
            await context.Cluster.Ask(new RefreshObject(owner.Key), cancel);
        var view = await context.Cluster.LookAsync(cancel);
        foreach (var claim in view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind))
            if (claims.Contains($"{claim.Name.Namespace}/{claim.Name.Name}")) VolumeRestorer.Forget(context.Store, claim.Uid);
        return new JsonArray([.. Users(view).Select(pods => new JsonObject
        {
            ["kind"] = pods.Key.Kind,
            ["namespace"] = pods.Key.Namespace,
            ["name"] = pods.Key.Name,
            ["isOutdated"] = pods.Any(pod => view.ObjectIndex.Find(pod.OwnerUid)?.TemplateHash is { } hash && hash != pod.Id.Template),
        })]);

        IEnumerable<IGrouping<ObjectName, Core.View.PodView>> Users(Core.View.ClusterView seen) => seen.Pods
            .Concat(Core.View.SleepingPods.All(seen))
            .Where(pod => !pod.Deleting && !pod.HasEnded && ClaimGroup.MountedBy(pod).Any(one => claims.Contains($"{pod.Namespace}/{one}")))
            .GroupBy(pod => pod.Owner);
    }
}
