using System.Collections.Immutable;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <param name="State">moved, stays, failed, or deleted with its node.</param>
/// <param name="Node">Where it is now.</param>
/// <param name="Why">Why a move failed.</param>
sealed record DrainedVolume(string Namespace, string Name, string State, string Node, IReadOnlyList<string> Pods, string Why)
{
    public override string ToString() => $"volume/{Name} -n {Namespace} " + State switch
    {
        "moved" => $"moved to {Node}",
        "deleted" => $"will be deleted with the data of {Node}"
            + (Pods.Count > 0 ? $". These pods then wait until you restore or recreate the claim: {string.Join(", ", Pods)}" : ""),
        "failed" => $"cannot be moved: {Why}",
        _ => $"stays on {Node}" + (Pods.Count > 0 ? $", so these pods cannot move: {string.Join(", ", Pods)}" : "")
            + (Why.Length > 0 ? $" ({Why})" : ""),
    };
}

/// <summary>Moves the volumes off a node that is being drained. Replicated ones always go to their replicas, which needs no copy.</summary>
sealed class VolumeDrain(ApiClient client, string node, DrainOptions options, DrainLog log)
{
    ImmutableList<DrainedVolume> volumes = [];

    public IReadOnlyList<DrainedVolume> Volumes => volumes;

    /// <summary>Moving the others would restart their pods for a drain that cannot succeed.</summary>
    /// <exception cref="ActionFailure">A claim stands for a path of the node.</exception>
    public static void CheckMovable(string node, ClaimInfo[] found)
    {
        if (Array.FindAll(found, volume => volume.NodePath) is not [_, ..] paths) return;
        throw new ActionFailure(
            $"{node} has volumes that cannot be moved, so nothing was changed",
            paths.Select(one => new DrainedVolume(one.Namespace, one.Name, "failed", node, one.Pods, one.MoveAdvice).ToString()));
    }

    /// <param name="found">Those on the node.</param>
    public async Task RunAsync(ClaimInfo[] found, CancellationToken cancel)
    {
        volumes = [.. found.Select(one => new DrainedVolume(one.Namespace, one.Name, "stays", node, one.Pods, one.MoveAdvice))];
        foreach (var (index, volume) in found.Index())
        {
            if (volumes[index].State == "moved" || !options.MovesVolumes && !volume.Replicated) continue;
            try
            {
                await MoveAsync(volume, cancel);
            }
            catch (ActionFailure failure)
            {
                // A replicated volume with one current copy may not stay: evicting its pods would stop them until it has two.
                var isOnlyCopy = !options.MovesVolumes && !options.AllowsDegraded && await HasOnlyCopyAsync(volume, cancel);
                if (isOnlyCopy) log.Add(DrainLineKind.Warning, $"{volume} has only one current copy: {ReplicaDrain.Override}");
                var state = options.MovesVolumes || isOnlyCopy ? "failed" : "stays";
                volumes = volumes.SetItem(index, volumes[index] with { State = state, Why = failure.Message });
            }
            finally
            {
                log.Activity = "";
            }
        }
    }

    async Task MoveAsync(ClaimInfo volume, CancellationToken cancel)
    {
        log.Add(DrainLineKind.Note, $"moving volume {volume}");
        var query = options.MovesVolumes ? "budgets=true" : "budgets=true&onlyReplicated=true";
        var move = new VolumeMove(phase => log.Add(DrainLineKind.Phase, phase), progress => log.Activity = progress);
        foreach (var result in await move.RunAsync(client, ClaimInfo.PathOf(volume.Namespace, volume.Name), query, cancel))
        {
            foreach (var warning in VolumeMove.WarningsOf(result)) log.Warn(warning);
            var claims = VolumeMove.ClaimsOf(result);
            volumes = volumes.ConvertAll(one => one.Namespace == volume.Namespace && claims.Contains(one.Name)
                ? one with { State = "moved", Node = result.Below("node").AsText(), Why = "" }
                : one);
        }
    }

    async Task<bool> HasOnlyCopyAsync(ClaimInfo volume, CancellationToken cancel) =>
        (await ClaimInfo.ListAsync(client, node, isRequired: false, cancel))
        .Any(now => now.ToString() == volume.ToString() && now.Status == "Degraded");

    /// <exception cref="ActionFailure">One that was to move did not. Its pods still run.</exception>
    public void CheckMoved()
    {
        if (volumes.FindAll(volume => volume.State == "failed") is not [_, ..] failed) return;
        var outcome = volumes.Exists(volume => volume.State == "moved")
            ? "only the pods of the moved ones have left it"
            : "no pod was evicted";
        throw new ActionFailure(
            $"{node} still has volumes, so {outcome}. It is cordoned: 'gossip uncordon {node}' undoes that",
            failed.Select(volume => volume.ToString()));
    }
}
