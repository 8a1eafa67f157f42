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
sealed class VolumeDeparture(NodeClient client, string node, VolumeChoice choice)
{
    /// <summary>Asks on the terminal; null without one.</summary>
    public Func<string?>? ReadLine { get; init; } = Console.IsInputRedirected || Console.IsErrorRedirected ? null : Console.ReadLine;

    /// <exception cref="CliFailure">A pod would stop without the user's consent.</exception>
    public async Task RunAsync(bool hasOthers, CancellationToken cancel)
    {
        var drain = new VolumeDrain(client, node);
        var found = await drain.ListAsync(isRequired: choice == VolumeChoice.Move, cancel);
        if (found.Length == 0) return;
        // Before anything changes, if that is possible.
        var local = found.Where(volume => !volume.IsReplicated || !hasOthers);
        await DecideAsync([.. local.Select(one => new DrainedVolume(one.Namespace, one.Name, "stays", node, one.Pods, ""))]);
        if (!hasOthers && choice != VolumeChoice.Move) return;
        if (!hasOthers) throw new CliFailure($"there is no other node to take the volumes of {node}: join one, or use --keep-volumes");
        await NodeDrain.CordonAsync(client, node, on: true, cancel, warns: false);
        await MoveAsync();
        if (choice != VolumeChoice.Ask) return;
        await DecideAsync([.. drain.Volumes.Where(volume => volume.State != "moved")]);
        if (choice == VolumeChoice.Move) await MoveAsync();

        async Task MoveAsync()
        {
            await drain.RunAsync(await drain.ListAsync(isRequired: false, cancel), choice == VolumeChoice.Move, isQuiet: false, cancel);
            foreach (var volume in drain.Volumes.Where(volume => volume.State != "failed")) Output.Detail(volume.ToString());
            drain.CheckMoved();
        }

        async Task DecideAsync(DrainedVolume[] staying)
        {
            string[] used = [.. staying.Where(volume => volume.Pods.Count > 0).Select(volume => volume.ToString())];
            if (choice == VolumeChoice.Ask && used.Length > 0) choice = await AskAsync(used, hasOthers, cancel);
        }
    }

    async Task<VolumeChoice> AskAsync(string[] used, bool hasOthers, CancellationToken cancel)
    {
        var problem = $"leaving would stop pods whose volumes are on {node}";
        if (ReadLine is null)
            throw new CliFailure(
                $"{problem}. Add {(hasOthers ? "--move-volumes to move them, or " : "")}--keep-volumes to stop the pods", 1, used);
        Output.Note($"{problem}:");
        foreach (var line in used) Output.Detail(line);
        Output.Note($"type {(hasOthers ? "'move' to move the volumes to other nodes, " : "")}'stop' to stop the pods, or Enter to cancel:");
        return (await Task.Run(ReadLine, cancel).WaitAsync(cancel))?.Trim().ToLowerInvariant() switch
        {
            "move" or "m" when hasOthers => VolumeChoice.Move,
            "stop" or "s" => VolumeChoice.Keep,
            _ => throw new CliFailure($"cancelled: {node} is still a member"),
        };
    }
}
