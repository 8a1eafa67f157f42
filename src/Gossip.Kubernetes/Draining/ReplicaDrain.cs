using System.Collections.Immutable;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <param name="State">waiting, moved, stays or degraded.</param>
/// <param name="Node">Has the second copy, or is getting it; empty for none.</param>
sealed record DrainedReplica(string Namespace, string Name, string State, string Node, string Why)
{
    public override string ToString() => $"volume/{Name} -n {Namespace} " + State switch
    {
        "moved" => $"has its replica on {Node}",
        "stays" => $"keeps its replica on {Node}: {Why}",
        "degraded" => $"is degraded: {Why}",
        _ => Node.Length > 0 ? $"is being copied to {Node}" : "waits for a new replica",
    };
}

/// <summary>Waits until the replicas on a cordoned node are replaced, and every replicated volume has two current copies.</summary>
sealed class ReplicaDrain(ApiClient client, string node, DrainLog log)
{
    public const string Override = "to accept that, add --allow-degraded";

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    /// <summary>Polls in which no node is getting a copy, before a replica counts as staying, and a volume as degraded.</summary>
    const int PollsToStay = 8, PollsToGiveUp = 40;

    sealed record Followed(DrainedReplica Replica, int IdlePolls);

    ImmutableSortedDictionary<string, Followed> known = ImmutableSortedDictionary.Create<string, Followed>(StringComparer.Ordinal);

    /// <summary>Those that were on the node or degraded at some time.</summary>
    public IReadOnlyList<DrainedReplica> Replicas => [.. known.Values.Select(one => one.Replica)];

    /// <param name="isOnlyOwn">Ignore degraded volumes that have no copy on the node.</param>
    public async Task WaitAsync(bool isOnlyOwn, CancellationToken cancel)
    {
        while (true)
        {
            var volumes = await ClaimInfo.ListAsync(client, null, isRequired: false, cancel);
            foreach (var replica in Observe(volumes, isOnlyOwn)) log.Add(DrainLineKind.Result, replica.ToString());
            if (Replicas.All(replica => replica.State != "waiting")) return;
            await Task.Delay(Poll, cancel);
        }
    }

    /// <summary>Takes the volumes as they are, and warns of those that a wait would have been for.</summary>
    public async Task WarnAsync(CancellationToken cancel)
    {
        var volumes = await ClaimInfo.ListAsync(client, null, isRequired: false, cancel);
        Observe(volumes, isOnlyOwn: false);
        foreach (var volume in volumes.Where(volume => known.ContainsKey(volume.ToString())))
        {
            var state = volume.IsDegraded ? "degraded" : "stays";
            var why = volume.IsDegraded ? WhyOf(volume, state) : "the drain did not wait for a new replica";
            var replica = new DrainedReplica(volume.Namespace, volume.Name, state, volume.Replica ?? "", why);
            known = known.SetItem(volume.ToString(), new Followed(replica, IdlePolls: 0));
            var left = volume.IsDegraded && volume.Node == node ? "no current copy" : "fewer than two current copies";
            log.Warn($"without {node}, the volume {volume} has {left}");
        }
    }

    /// <returns>Those whose state has changed.</returns>
    public List<DrainedReplica> Observe(ClaimInfo[] volumes, bool isOnlyOwn)
    {
        List<DrainedReplica> changed = [];
        known = known.RemoveRange(known.Keys.Except(volumes.Select(volume => volume.ToString())));
        foreach (var volume in volumes.Where(volume => volume.Replicated && volume.Status != "Pending"))
        {
            var replica = volume.Replica ?? "";
            var next = volume.NextReplica ?? "";
            var isDegraded = volume.IsDegraded;
            var isHere = replica == node || volume.Node == node;
            if (!known.TryGetValue(volume.ToString(), out var last) && !isHere && (isOnlyOwn || !isDegraded)) continue;

            var idle = next.Length > 0 ? 0 : (last?.IdlePolls ?? 0) + 1;
            var state = isDegraded ? idle > PollsToGiveUp ? "degraded" : "waiting"
                : !isHere ? "moved"
                : idle <= PollsToStay ? "waiting"
                : replica == node ? "stays" : "moved";
            var now = new DrainedReplica(volume.Namespace, volume.Name, state, state == "waiting" ? next : replica, WhyOf(volume, state));
            known = known.SetItem(volume.ToString(), new Followed(now, idle));
            if (now != last?.Replica && now is not { State: "waiting", Node: "" }) changed.Add(now);
        }
        return changed;
    }

    /// <exception cref="ActionFailure">A volume has only one current copy.</exception>
    public void CheckWhole()
    {
        if (Replicas.Where(replica => replica.State == "degraded").ToArray() is [_, ..] degraded)
            throw new ActionFailure(
                $"{node} is cordoned and has no pods, but it is not safe to switch off while a volume has only one current copy:",
                [.. degraded.Select(replica => replica.ToString()), Override]);
    }

    static string WhyOf(ClaimInfo volume, string state) => state is "waiting" or "moved" ? ""
        : volume.Problems?.FirstOrDefault()?.Message
            ?? (state == "stays" ? "no other node can take it" : "see 'kubectl describe pvc'");
}
