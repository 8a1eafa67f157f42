using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Setup;

/// <summary>What <c>gossip leave</c> does with volumes that are not replicated.</summary>
enum VolumeChoice
{
    /// <summary>Only if pods use them.</summary>
    Ask,
    Move,
    Keep,
}

/// <summary>Moves the volumes of a node that leaves, or has the user agree that their pods stop.</summary>
/// <param name="timeout">Zero for none. It does not limit copying, which takes as long as the volumes are large.</param>
sealed class VolumeDeparture(NodeClient client, string node, VolumeChoice choice, TimeSpan timeout)
{
    IReadOnlyList<DrainedVolume> volumes = [];

    public VolumeChoice Choice => choice;

    /// <summary>The volumes that stay will be deleted.</summary>
    public bool DeletesData { get; init; }

    /// <summary>The node leaves even if this fails, so each volume that can move should.</summary>
    public bool LeavesAnyway { get; init; }

    static bool IsUnattended => Console.IsInputRedirected || Console.IsErrorRedirected;

    /// <exception cref="ActionFailure">A pod would stop without the user's consent.</exception>
    public async Task RunAsync(bool hasOthers, CancellationToken cancel)
    {
        await MoveOwnAsync(hasOthers, cancel);
        if (hasOthers) await ReplaceReplicasAsync(cancel);
    }

    /// <summary>The node keeps its replicas current until others are.</summary>
    async Task ReplaceReplicasAsync(CancellationToken cancel)
    {
        var all = await ClaimInfo.ListAsync(client.Api, null, isRequired: false, cancel);

        // The list may not show yet that the node has become the replica of what it handed over.
        if (!all.Any(volume => volume.Replica == node) && !volumes.Any(volume => volume.State == "moved")) return;
        var end = await DrainAsync(DrainPart.Replicas, cancel);
        end.CheckDrained();
        foreach (var replica in end.Replicas.Where(replica => replica.State == "stays"))
            Output.Note($"warning: without {node}, the volume {replica.Namespace}/{replica.Name} has only one copy");
    }

    async Task MoveOwnAsync(bool hasOthers, CancellationToken cancel)
    {
        var found = await ClaimInfo.ListAsync(client.Api, node, isRequired: choice == VolumeChoice.Move, cancel);
        if (found.Length == 0) return;
        var local = found.Where(volume => !volume.Replicated || !hasOthers)
            .Select(one => new DrainedVolume(one.Namespace, one.Name, "stays", node, one.Pods, hasOthers ? one.MoveAdvice : ""));
        var canMove = hasOthers && !found.Any(volume => volume.NodePath);
        // A script that says --delete-data has answered already, and so has one that removes the last node.
        if (!IsUnattended || !DeletesData && hasOthers) await DecideAsync(local, canMove, cancel);
        if (!hasOthers && choice != VolumeChoice.Move) return;
        if (!hasOthers) throw new CliFailure($"there is no other node to take the volumes of {node}: join one, or use --keep-volumes");
        if (choice == VolumeChoice.Move && !LeavesAnyway) VolumeDrain.CheckMovable(node, found);
        var paths = found.Where(volume => volume.NodePath).Select(volume => (volume.Namespace, volume.Name)).ToList();
        await MoveAsync(paths, cancel);
        if (choice != VolumeChoice.Ask) return;
        // A replicated volume may have failed to move.
        var failed = volumes.Where(volume => volume.Why.Length > 0 && !paths.Contains((volume.Namespace, volume.Name)));
        await DecideAsync(failed, canMove, cancel);
        if (choice == VolumeChoice.Move) await MoveAsync(paths, cancel);
    }

    async Task MoveAsync(List<(string Namespace, string Name)> paths, CancellationToken cancel)
    {
        var end = await DrainAsync(DrainPart.Volumes, cancel);
        volumes = end.Volumes;
        foreach (var volume in volumes.Where(volume => volume.State != "failed"))
        {
            // The files at a path of the node are outside its data directory.
            var isNodePath = paths.Contains((volume.Namespace, volume.Name));
            var isDeleted = DeletesData && volume.State == "stays" && !isNodePath;
            Output.Detail((isDeleted ? volume with { State = "deleted" } : volume).ToString());
        }
        end.CheckDrained();
    }

    Task<DrainStatus> DrainAsync(DrainPart part, CancellationToken cancel)
    {
        var moves = choice == VolumeChoice.Move;

        // The user is asked about a volume that stays, so one with a single copy is no error here.
        var options = new DrainOptions(
            MovesVolumes: moves, AllowsDegraded: true, TimeoutSeconds: moves ? 0 : timeout.TotalSeconds, Part: part);
        return new DrainPrinter(new DrainClient(client, node, options)) { IsPartOfCommand = true }.RunAsync(cancel);
    }

    async Task DecideAsync(IEnumerable<DrainedVolume> staying, bool canMove, CancellationToken cancel)
    {
        string[] used = [.. staying.Where(volume => volume.Pods.Count > 0).Select(volume => volume.ToString())];
        if (choice != VolumeChoice.Ask || used.Length == 0) return;
        var (problem, option, answer) = DeletesData
            ? ($"leaving would delete volumes on {node} that pods use", "--force to delete them", "'delete' to delete them")
            : ($"leaving would stop pods whose volumes are on {node}", "--keep-volumes to stop the pods", "'stop' to stop the pods");
        if (IsUnattended) throw new CliFailure($"{problem}. Add {(canMove ? "--move-volumes to move them, or " : "")}{option}", 1, used);
        Output.Note($"{problem}:");
        foreach (var line in used) Output.Detail(line);
        Output.Note($"type {(canMove ? "'move' to move the volumes to other nodes, " : "")}{answer}, or Enter to cancel:");
        choice = (await Task.Run(Console.ReadLine, cancel).WaitAsync(cancel))?.Trim().ToLowerInvariant() switch
        {
            "move" or "m" when canMove => VolumeChoice.Move,
            "stop" or "s" when !DeletesData => VolumeChoice.Keep,
            "delete" when DeletesData => VolumeChoice.Ask, // the answer covers only the volumes that were listed
            _ => throw new CliFailure($"cancelled: {node} is still a member"),
        };
    }
}
