using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Gossip.Bench.Peers.Kubernetes.Operations;

/// <summary>Follows the pods through one watch, so that every client is timed to the same end.</summary>
sealed class PodCensus
{
    readonly Cluster cluster;
    readonly ConcurrentDictionary<string, bool> isReady = []; // by uid
    readonly Task watch;

    public PodCensus(Cluster cluster, CancellationToken stop)
    {
        this.cluster = cluster;
        watch = FollowAsync(stop);
    }

    public HashSet<string> Uids => [.. isReady.Keys];

    /// <summary>Until there are exactly so many pods, all ready, and none of them replaced.</summary>
    public Task UntilAsync(int count, HashSet<string> replaced) => Cluster.UntilAsync($"{count} pods are ready", async () =>
    {
        if (watch.IsCompleted) await watch;
        return isReady.Count == count && isReady.All(pod => pod.Value && !replaced.Contains(pod.Key));
    }, everyMilliseconds: 10);

    async Task FollowAsync(CancellationToken stop)
    {
        using var events = new StreamReader(await cluster.OpenAsync($"{Cluster.Pods}?watch=true", stop));
        while (await events.ReadLineAsync(stop) is { } line)
        {
            var change = JsonNode.Parse(line)!;
            if ((string?)change["type"] == "ERROR") break;
            var pod = change["object"]!;
            var uid = (string)pod["metadata"]!["uid"]!;
            var hasReadyContainer = (bool?)pod["status"]?["containerStatuses"]?[0]?["ready"] == true;
            if ((string?)change["type"] == "DELETED") isReady.TryRemove(uid, out _);
            else isReady[uid] = pod["metadata"]!["deletionTimestamp"] is null && hasReadyContainer;
        }
        throw new IOException("the watch of the pods has ended");
    }
}
