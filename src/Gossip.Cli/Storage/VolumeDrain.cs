using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Storage;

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
sealed class VolumeDrain(NodeClient client, string node)
{
    readonly List<DrainedVolume> volumes = [];

    public IReadOnlyList<DrainedVolume> Volumes => volumes;

    /// <summary>A replicated volume with one current copy may not stay: evicting its pods would stop them until it has two.</summary>
    public bool FailsOnOnlyCopy { get; init; }

    /// <summary>Those on the node. A host app's API, or a user who may not list claims, shows none.</summary>
    /// <param name="isRequired">Fail in those cases instead.</param>
    public Task<VolumeInfo[]> ListAsync(bool isRequired, CancellationToken cancel) => ListAsync(client, node, isRequired, cancel);

    /// <param name="node">Null for all.</param>
    public static async Task<VolumeInfo[]> ListAsync(NodeClient client, string? node, bool isRequired, CancellationToken cancel)
    {
        try
        {
            return await VolumeInfo.ListAsync(client, null, node, cancel, measures: false)
                ?? (isRequired ? throw VolumeInfo.NotServed(client) : []);
        }
        catch (CliFailure failure) when (!isRequired && failure.Status == HttpStatusCode.Forbidden)
        {
            return [];
        }
    }

    /// <summary>Moving the others would restart their pods for a drain that cannot succeed.</summary>
    /// <exception cref="CliFailure">A claim stands for a path of the node.</exception>
    public void CheckMovable(VolumeInfo[] found)
    {
        if (Array.FindAll(found, volume => volume.IsNodePath) is not [_, ..] paths) return;
        throw new CliFailure(
            $"{node} has volumes that cannot be moved, so nothing was changed", 1,
            paths.Select(one => new DrainedVolume(one.Namespace, one.Name, "failed", node, one.Pods, one.MoveAdvice).ToString()));
    }

    /// <param name="movesLocal">Also copy those that are not replicated.</param>
    public async Task RunAsync(VolumeInfo[] found, bool movesLocal, bool isQuiet, CancellationToken cancel)
    {
        volumes.Clear();
        volumes.AddRange(found.Select(one => new DrainedVolume(one.Namespace, one.Name, "stays", node, one.Pods, one.MoveAdvice)));
        foreach (var (index, volume) in found.Index())
            try
            {
                if (volumes[index].State == "moved" || !movesLocal && !volume.IsReplicated) continue;
                if (!isQuiet) Output.Note($"moving volume {volume}");
                var query = movesLocal ? "budgets=true" : "budgets=true&onlyReplicated=true";
                var results = await VolumeMover.MoveAsync(client, VolumeInfo.PathOf(volume.Namespace, volume.Name), query, isQuiet, cancel);
                VolumeMover.Warn(results);
                foreach (var result in results)
                    foreach (var name in result.Texts("claims"))
                        if (volumes.FindIndex(one => (one.Namespace, one.Name) == (volume.Namespace, name)) is >= 0 and var moved)
                            volumes[moved] = volumes[moved] with { State = "moved", Node = result.Text("node"), Why = "" };
            }
            catch (CliFailure failure)
            {
                var hasFailed = movesLocal || FailsOnOnlyCopy && await HasOnlyCopyAsync(volume, cancel);
                if (hasFailed && !movesLocal) Output.Note($"{volume} has only one current copy: {ReplicaDrain.Override}");
                volumes[index] = volumes[index] with { State = hasFailed ? "failed" : "stays", Why = failure.Message };
            }
    }

    async Task<bool> HasOnlyCopyAsync(VolumeInfo volume, CancellationToken cancel) =>
        (await ListAsync(isRequired: false, cancel))
        .Any(now => now.ToString() == volume.ToString() && now.Json.Text("status") == "Degraded");

    /// <exception cref="CliFailure">One that was to move did not. Its pods still run.</exception>
    public void CheckMoved()
    {
        if (volumes.FindAll(volume => volume.State == "failed") is not [_, ..] failed) return;
        var outcome = volumes.Exists(volume => volume.State == "moved")
            ? "only the pods of the moved ones have left it"
            : "no pod was evicted";
        throw new CliFailure(
            $"{node} still has volumes, so {outcome}. It is cordoned: 'gossip uncordon {node}' undoes that", 1,
            failed.Select(volume => volume.ToString()));
    }
}
