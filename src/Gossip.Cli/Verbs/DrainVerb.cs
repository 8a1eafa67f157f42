using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Storage;
using Gossip.Core.Primitives;
using Spectre.Console;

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
        the node have ended and its singletons, shards and queues have moved, so that it
        can be stopped. Those that no other host can take stay, and are listed.
        So do volumes that are not replicated, unless you pass --move-volumes.
        It also waits until replicated volumes have two current copies elsewhere,
        and fails if one stays degraded, unless you pass --allow-degraded.
        'gossip uncordon' makes the node schedulable again.

        Examples:
          gossip drain node-3
          gossip drain node-3 --move-volumes --timeout 10m --json
        """;

    /// <summary>The least time for the requests up to the cordon, which <c>--timeout</c> does not count.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);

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
            var most = ReadTimeout(parsed.GetValue(timeout)!);
            // An eviction is answered when the pod is gone.
            using var client = server.Connect(parsed, Timeout.InfiniteTimeSpan);
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            if (most > TimeSpan.Zero) patience.CancelAfter(most > StartTimeout ? most : StartTimeout);
            var drain = new NodeDrain(client, name)
            {
                StopsFirst = parsed.GetValue(stopFirst),
                DeletesFiles = parsed.GetValue(deleteFiles),
                Cordoned = most > TimeSpan.Zero ? () => patience.CancelAfter(most) : null,
            };
            var needsTwoCopies = !parsed.GetValue(allowDegraded);
            var groups = new GroupDrain(client, name);
            var volumes = new VolumeDrain(client, name) { FailsOnOnlyCopy = needsTwoCopies };
            var replicas = new ReplicaDrain(client, name);
            var asJson = parsed.GetValue(json);
            try
            {
                if (!drain.DeletesFiles)
                    EmptyDirCheck.Reject(name, await EmptyDirCheck.ListAsync(client, name, stopsDaemons: false, patience.Token));
                await groups.NoteAsync(patience.Token);
                await MoveVolumesAsync(drain, volumes, parsed.GetValue(move), asJson, patience.Token);
                if (asJson && volumes.Volumes.Any(volume => volume.State == "failed"))
                    Write(name, false, drain, groups, volumes, replicas);
                volumes.CheckMoved();
                await MovePodsAsync(drain, asJson, patience.Token);
                await groups.WaitAsync(asJson ? _ => { } : group => Output.Line(group.ToString()), patience.Token);
                if (!needsTwoCopies) await replicas.WarnAsync(patience.Token);
                else await replicas.WaitAsync(isOnlyOwn: false, asJson ? _ => { } : one => Output.Line(one.ToString()), patience.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                if (asJson) Write(name, false, drain, groups, volumes, replicas);
                if (!drain.IsCordoned)
                    throw new CliFailure($"the node at {client.Server} did not respond in time, so {name} may not be cordoned: try again");
                throw Unfinished(name, most, drain, groups, volumes, replicas);
            }
            var isAccepted = !needsTwoCopies || replicas.Replicas.All(replica => replica.State != "degraded");
            if (asJson) Write(name, drain.Unconfirmed == 0 && isAccepted, drain, groups, volumes, replicas);
            if (drain.Unconfirmed > 0)
                throw new CliFailure($"{name} is cordoned but unreachable: its {drain.Unconfirmed} pods may still be running. "
                    + "Switch the machine off, or start its node and drain it again");
            if (needsTwoCopies) replicas.CheckWhole();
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

    static Task MovePodsAsync(NodeDrain drain, bool asJson, CancellationToken cancel)
    {
        if (asJson) return drain.RunAsync(_ => { }, cancel);
        if (!Screen.IsLive) return drain.RunAsync(pod => Output.Line(pod.ToString()), cancel);
        return new LiveDisplay(Screen.Console, Table(drain.Pods).Draw())
            .StartAsync(live => drain.RunAsync(_ => live.UpdateTarget(Table(drain.Pods).Draw()), cancel));
    }

    /// <summary>A timer of .NET runs for 49 days at most, which is 1,176 hours.</summary>
    internal static TimeSpan ReadTimeout(string text) => Duration.TryRead(text, max: TimeSpan.FromDays(49), out var time)
        ? time
        : throw new CliFailure($"--timeout '{text}' is not a duration such as 90s or 10m, up to 1176h", 2);

    static async Task MoveVolumesAsync(NodeDrain drain, VolumeDrain volumes, bool movesLocal, bool asJson, CancellationToken cancel)
    {
        var found = await volumes.ListAsync(isRequired: movesLocal, cancel);
        if (movesLocal) volumes.CheckMovable(found);
        if (found.Any(volume => movesLocal || volume.IsReplicated)) await drain.BeginAsync(warns: false, cancel);
        drain.CanMoveVolumes = !found.Any(volume => volume.IsNodePath);
        await volumes.RunAsync(found, movesLocal, asJson, cancel);
        if (asJson) return;
        foreach (var volume in volumes.Volumes.Where(volume => volume.State != "failed")) Output.Line(volume.ToString());
        if (drain.CanMoveVolumes && volumes.Volumes.Any(volume => volume.State == "stays"))
            Output.Note("to move the volumes that stay, add --move-volumes");
    }

    static CliFailure Unfinished(string node, TimeSpan time, NodeDrain drain, GroupDrain groups, VolumeDrain volumes, ReplicaDrain replicas)
    {
        string[] pods = [.. drain.Pods.Where(pod => pod.State is not ("gone" or "stays")).Select(pod => pod.ToString())];
        string[] moving = [.. groups.Groups.Where(group => group.State == "moving").Select(group => group.ToString())];
        string[] staying =
        [
            .. volumes.Volumes.Where(volume => volume.State != "moved").Select(volume => volume.ToString()),
            .. replicas.Replicas.Where(replica => replica.State != "moved").Select(replica => replica.ToString()),
        ];
        var left = pods.Length > 0 ? "pods" : moving.Length > 0 ? "singletons, shards or queues" : staying.Length > 0 ? "volumes" : "pods";
        return new CliFailure(
            $"{node} is cordoned, but still has {left} after {time.TotalSeconds:0} s:", 1, [.. pods, .. moving, .. staying]);
    }

    static void Write(string node, bool drained, NodeDrain drain, GroupDrain groups, VolumeDrain volumes, ReplicaDrain replicas) =>
        Output.Json(
            new DrainReport(node, drained, drain.Pods, groups.Groups, volumes.Volumes, replicas.Replicas), ReportJson.Default.DrainReport);

    internal static TextTable Table(IEnumerable<DrainedPod> pods)
    {
        var table = new TextTable("NAMESPACE", "POD", "STATE", "WHY");
        foreach (var pod in pods)
            table.Add(
                pod.Namespace, pod.Name,
                new Cell(pod.State, pod.State switch { "gone" => Tone.Good, "failed" => Tone.Bad, _ => Tone.Waiting }), pod.Why);
        return table;
    }
}
