using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Verbs;

/// <summary>Empties a node, as its pods' disruption budgets allow.</summary>
static class DrainVerb
{
    const string Help = """
        Cordon a node and move its pods to other nodes.

        A pod's replacement starts first wherever its workload allows a surge. If that
        fails, or no other node can take the pod, it keeps running and the drain fails,
        unless you pass --stop-first. Nothing is evicted if an emptyDir has files,
        unless you pass --delete-emptydir-data.
        Respects disruption budgets, and moves bare pods too. Returns when all pods on
        the node have ended and its singletons, shards, queues and jobs have moved, so
        that it can be stopped. Those that no other host can take stay, and are listed.
        So do volumes that are not replicated, unless you pass --move-volumes.
        It also waits until replicated volumes have two current copies elsewhere,
        and fails if one stays degraded, unless you pass --allow-degraded.
        The drain runs in the cluster, so it goes on if you lose the connection. Run the
        command again to follow it. Ctrl+C stops it, and so does 'gossip uncordon', which
        makes the node schedulable again.

        Examples:
          gossip drain node-3
          gossip drain node-3 --move-volumes --timeout 10m --json
        """;

    public static Command Create()
    {
        var node = new Argument<string>("NODE") { Description = "The node's name" };
        var timeout = new Option<string>("--timeout")
        {
            Description = "How long to wait, such as 90s or 10m; 0 for no limit", DefaultValueFactory = _ => "0",
        };
        var move = new Option<bool>("--move-volumes") { Description = "First move the node's volumes, with their pods, to other nodes" };
        var allowDegraded = new Option<bool>("--allow-degraded")
        {
            Description = "Do not wait for new replicas, and only warn about volumes with one current copy",
        };
        var stopFirst = StopFirstOption();
        var deleteFiles = DeleteFilesOption();
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        var command = new Command("drain", Help) { node, timeout, move, allowDegraded, stopFirst, deleteFiles, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var name = parsed.GetValue(node)!;
            var asJson = parsed.GetValue(json);
            var options = new DrainOptions(
                parsed.GetValue(stopFirst), parsed.GetValue(deleteFiles), parsed.GetValue(move), parsed.GetValue(allowDegraded),
                ReadTimeout(parsed.GetValue(timeout)!).TotalSeconds);
            using var client = server.Connect(parsed, Timeout.InfiniteTimeSpan);
            var end = await new DrainPrinter(new DrainClient(client, name, options), isQuiet: asJson).RunAsync(cancel);
            var report = new DrainReport(name, end.State == DrainState.Drained, end.Pods, end.HostApps, end.Volumes, end.Replicas);
            if (asJson) Output.Json(report, ReportJson.Default.DrainReport);
            end.CheckDrained();
            if (!asJson) Output.Line($"node/{name} drained");
            return 0;
        });
        return command;
    }

    internal static Option<bool> StopFirstOption() => new("--stop-first")
    {
        Description = "Evict pods before their replacements start, even if no other node can take them, as kubectl does",
    };

    internal static Option<bool> DeleteFilesOption() => new(EmptyDirCheck.Option)
    {
        Description = "Also evict pods that have files in an emptyDir, which deletes those files",
    };

    /// <summary>A timer of .NET runs for 49 days at most, which is 1,176 hours.</summary>
    internal static TimeSpan ReadTimeout(string text) => Duration.TryRead(text, DrainOptions.MaxTimeout, out var time)
        ? time
        : throw new CliFailure($"--timeout '{text}' is not a duration such as 90s or 10m, up to 1176h", 2);
}
