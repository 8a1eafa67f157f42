using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Storage;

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
    readonly VolumeDrain drain = new(client, node);

    public VolumeChoice Choice => choice;

    /// <summary>The volumes that stay will be deleted.</summary>
    public bool DeletesData { get; init; }

    /// <summary>The node leaves even if this fails, so each volume that can move should.</summary>
    public bool LeavesAnyway { get; init; }

    static bool IsUnattended => Console.IsInputRedirected || Console.IsErrorRedirected;

    /// <exception cref="CliFailure">A pod would stop without the user's consent.</exception>
    public async Task RunAsync(bool hasOthers, CancellationToken cancel)
    {
        await MoveOwnAsync(hasOthers, cancel);
        if (hasOthers) await ReplaceReplicasAsync(cancel);
    }

    /// <summary>The node keeps its replicas current until others are.</summary>
    async Task ReplaceReplicasAsync(CancellationToken cancel)
    {
        var all = await VolumeDrain.ListAsync(client, null, isRequired: false, cancel);

        // The list may not show yet that the node has become the replica of what it handed over.
        if (!all.Any(volume => volume.Replica == node) && !drain.Volumes.Any(volume => volume.State == "moved")) return;
        await NodeDrain.CordonAsync(client, node, on: true, cancel, warns: false);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (timeout > TimeSpan.Zero && choice != VolumeChoice.Move) limit.CancelAfter(timeout);
        var replicas = new ReplicaDrain(client, node);
        try
        {
            await replicas.WaitAsync(isOnlyOwn: true, replica => Output.Detail(replica.ToString()), limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new CliFailure($"{node} still has replicas after {timeout.TotalSeconds:0} s. They are being copied: run this again");
        }
        foreach (var replica in replicas.Replicas.Where(replica => replica.State == "stays"))
            Output.Note($"warning: without {node}, the volume {replica.Namespace}/{replica.Name} has only one copy");
    }

    async Task MoveOwnAsync(bool hasOthers, CancellationToken cancel)
    {
        var found = await drain.ListAsync(isRequired: choice == VolumeChoice.Move, cancel);
        if (found.Length == 0) return;
        var local = found.Where(volume => !volume.IsReplicated || !hasOthers)
            .Select(one => new DrainedVolume(one.Namespace, one.Name, "stays", node, one.Pods, hasOthers ? one.MoveAdvice : ""));
        var canMove = hasOthers && !found.Any(volume => volume.IsNodePath);
        // A script that says --delete-data has answered already, and so has one that removes the last node.
        if (!IsUnattended || !DeletesData && hasOthers) await DecideAsync(local, canMove, cancel);
        if (!hasOthers && choice != VolumeChoice.Move) return;
        if (!hasOthers) throw new CliFailure($"there is no other node to take the volumes of {node}: join one, or use --keep-volumes");
        if (choice == VolumeChoice.Move && !LeavesAnyway) drain.CheckMovable(found);
        await NodeDrain.CordonAsync(client, node, on: true, cancel, warns: false);
        var paths = found.Where(volume => volume.IsNodePath).Select(volume => (volume.Namespace, volume.Name)).ToList();
        await MoveAsync(paths, cancel);
        if (choice != VolumeChoice.Ask) return;
        // A replicated volume may have failed to move.
        var failed = drain.Volumes.Where(volume => volume.Why.Length > 0 && !paths.Contains((volume.Namespace, volume.Name)));
        await DecideAsync(failed, canMove, cancel);
        if (choice == VolumeChoice.Move) await MoveAsync(paths, cancel);
    }

    async Task MoveAsync(List<(string Namespace, string Name)> paths, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (timeout > TimeSpan.Zero && choice != VolumeChoice.Move) limit.CancelAfter(timeout);
        try
        {
            var found = await drain.ListAsync(isRequired: false, cancel);
            await drain.RunAsync(found, choice == VolumeChoice.Move, isQuiet: false, limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new CliFailure($"{node} still has replicated volumes after {timeout.TotalSeconds:0} s: see 'gossip volume list'");
        }
        foreach (var volume in drain.Volumes.Where(volume => volume.State != "failed"))
        {
            // The files at a path of the node are outside its data directory.
            var isNodePath = paths.Contains((volume.Namespace, volume.Name));
            var isDeleted = DeletesData && volume.State == "stays" && !isNodePath;
            Output.Detail((isDeleted ? volume with { State = "deleted" } : volume).ToString());
        }
        drain.CheckMoved();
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
