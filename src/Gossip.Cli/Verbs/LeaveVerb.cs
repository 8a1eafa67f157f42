using System.CommandLine;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;

namespace Gossip.Cli.Verbs;

/// <summary>Undoes <c>gossip init</c> or <c>gossip join</c>.</summary>
static class LeaveVerb
{
    const string Help = """
        Drain this machine's node and remove it from the cluster.

        Undoes 'gossip init' or 'gossip join': moves the pods, hands the node's vote
        to another node, and removes the service, network rules, routes, devices,
        mounts, key and data. The key and data are kept if they hold claims or the
        last copy of the cluster. If pods would stop because their volumes are here,
        it asks first; without a terminal it needs --move-volumes, --keep-volumes
        or --delete-data. Like 'gossip drain', it fails if no other node can take a pod,
        or if an emptyDir has files. The last node stops its pods.

        Examples:
          sudo gossip leave
          sudo gossip leave --move-volumes
          sudo gossip leave --delete-data
        """;

    public static Command Create()
    {
        var timeout = new Option<string>("--timeout")
        {
            Description = "How long the drain may take, such as 90s; 0 for no limit",
            DefaultValueFactory = _ => "5m",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Leave even if the drain times out, the voters lose their majority, or the node is down or cut off",
        };
        var delete = new Option<bool>("--delete-data")
        {
            Description = "Delete the data directory and the key even if they hold claims or the last copy of the cluster",
        };
        var move = new Option<bool>("--move-volumes") { Description = "Move the node's volumes, with their pods, to other nodes" };
        var keep = new Option<bool>("--keep-volumes") { Description = "Leave the volumes on this machine, though their pods then stop" };
        var stopFirst = DrainVerb.StopFirstOption();
        var deleteFiles = DrainVerb.DeleteFilesOption();
        var json = ServerOption.Json();
        var command = new Command("leave", Help) { timeout, force, delete, move, keep, stopFirst, deleteFiles, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var (paths, drainTimeout) = (NodePaths.Current, DrainVerb.ReadTimeout(parsed.GetValue(timeout)!));
            if (parsed.GetValue(move) && parsed.GetValue(keep))
                throw new CliFailure("use only one of --move-volumes and --keep-volumes", 2);
            if (parsed.GetValue(delete) && parsed.GetValue(keep))
                throw new CliFailure("--delete-data deletes the volumes that --keep-volumes would keep: use only one", 2);
            var report = await SetupLock.RunAsync(paths, async () => InstalledNode.Load(paths) is not { } node
                ? NothingInstalled()
                : await new NodeRemoval(paths, node)
                {
                    DrainTimeout = drainTimeout,
                    IsForced = parsed.GetValue(force),
                    DeletesData = parsed.GetValue(delete),
                    DeletesFiles = parsed.GetValue(deleteFiles) || parsed.GetValue(delete),
                    StopsFirst = parsed.GetValue(stopFirst),
                    Volumes = parsed.GetValue(move) ? VolumeChoice.Move
                        : parsed.GetValue(keep) || parsed.GetValue(force) ? VolumeChoice.Keep
                        : VolumeChoice.Ask,
                }.RunAsync(cancel));
            if (parsed.GetValue(json)) Output.Json(report, ReportJson.Default.LeaveReport);
            else Print(report);
            return 0;
        });
        return command;
    }

    static LeaveReport NothingInstalled()
    {
        if (!Environment.IsPrivilegedProcess && Directory.Exists(NodePaths.Machine.Config))
            throw new CliFailure("the node on this machine was installed by root: run 'sudo gossip leave'");
        if (BootService.Installed is { } service)
            throw new CliFailure($"{service} was not installed by 'gossip init' or 'gossip join'. Stop that service and remove the file, "
                + "run 'gossip join SEED' (on the only node, 'gossip init') with the node's --name, --data and --key-file, "
                + "then run 'gossip leave' again");
        return new LeaveReport(null, null, null, []);
    }

    static void Print(LeaveReport report)
    {
        if (report.Node is null)
        {
            Output.Line("Nothing to do: this user has no node from 'gossip init' or 'gossip join' on this machine.");
            return;
        }
        Output.Line($"Node {report.Node} has left the cluster" + (report.KeptData is null ? ", and its key and data are deleted." : "."));
        if (report.KeptData is not null)
        {
            Output.Line($"Kept the key and {report.KeptData}, because {report.KeptBecause}.");
            Output.Line("'gossip join SEED' (on the last node, 'gossip init') uses them again. 'gossip leave --delete-data' deletes them.");
        }
        if (report.Voters.Count == 0) return;
        // The others shrink a list of two after this node has gone.
        Output.Line(report.Voters.Count switch
        {
            1 => $"Voters: {report.Voters[0]}. Leases and singletons stop if it fails.",
            2 => $"Voters: {string.Join(", ", report.Voters)}. Without a third node, only one of them keeps its vote, "
                + "and Leases and singletons stop if it fails. 'gossip voters' shows which.",
            _ => $"Voters: {string.Join(", ", report.Voters)}.",
        });
    }
}
