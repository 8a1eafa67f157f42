using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Primitives;
using Spectre.Console;

namespace Gossip.Cli.Verbs;

/// <summary>Empties a node, as its pods' disruption budgets allow.</summary>
static class DrainVerb
{
    public static Command Create()
    {
        var node = new Argument<string>("NODE") { Description = "The node's name" };
        var timeout = new Option<string>("--timeout")
        {
            Description = "How long to wait, such as 90s or 10m; 0 for no limit", DefaultValueFactory = _ => "0",
        };
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("drain", """
            Cordon a node and move its pods to other nodes.

            Respects disruption budgets, and moves bare pods too. Returns when all pods on
            the node have ended and its singletons, shards and queues have moved, so that it
            can be stopped. Those that no other host can take stay, and are listed.
            'gossip uncordon' makes the node schedulable again.

            Examples:
              gossip drain node-3
              gossip drain node-3 --timeout 10m --json
            """) { node, timeout, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var name = parsed.GetValue(node)!;
            var most = ReadTimeout(parsed.GetValue(timeout)!);
            // An eviction is answered when the pod is gone.
            using var client = server.Connect(parsed, Timeout.InfiniteTimeSpan);
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            if (most > TimeSpan.Zero) patience.CancelAfter(most);
            var (drain, groups) = (new NodeDrain(client, name), new GroupDrain(client, name));
            var asJson = parsed.GetValue(json);
            try
            {
                await groups.NoteAsync(patience.Token);
                if (asJson) await drain.RunAsync(_ => { }, patience.Token);
                else if (!Screen.IsLive) await drain.RunAsync(pod => Output.Line(pod.ToString()), patience.Token);
                else await new LiveDisplay(Screen.Console, Table(drain.Pods).Draw())
                    .StartAsync(live => drain.RunAsync(_ => live.UpdateTarget(Table(drain.Pods).Draw()), patience.Token));
                await groups.WaitAsync(asJson ? _ => { } : group => Output.Line(group.ToString()), patience.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                if (asJson) Write(name, false, drain, groups);
                string[] pods = [.. drain.Pods.Where(pod => pod.State != "gone").Select(pod => pod.ToString())];
                string[] moving = [.. groups.Groups.Where(group => group.State == "moving").Select(group => group.ToString())];
                var left = pods.Length == 0 && moving.Length > 0 ? "singletons, shards or queues" : "pods";
                throw new CliFailure($"{name} is cordoned, but still has {left} after {most.TotalSeconds:0} s:", 1, [.. pods, .. moving]);
            }
            if (asJson) Write(name, drain.Unconfirmed == 0, drain, groups);
            if (drain.Unconfirmed > 0)
                throw new CliFailure($"{name} is cordoned but unreachable: its {drain.Unconfirmed} pods may still be running. "
                    + "Switch the machine off, or start its node and drain it again");
            if (!asJson) Output.Line($"node/{name} drained");
            return 0;
        });
        return command;
    }

    internal static TimeSpan ReadTimeout(string text) =>
        text == "0" ? TimeSpan.Zero
        : Duration.TryRead(text, out var time) && time >= TimeSpan.Zero ? time
        : throw new CliFailure($"--timeout '{text}' is not a duration such as 90s or 10m", 2);

    static void Write(string node, bool drained, NodeDrain drain, GroupDrain groups) =>
        Output.Json(new DrainReport(node, drained, drain.Pods, groups.Groups), ReportJson.Default.DrainReport);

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
