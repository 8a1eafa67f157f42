using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Moves;

namespace Gossip.Cli.Verbs;

/// <summary>Moves pods once, or sets which pods move by themselves.</summary>
static class RebalanceVerb
{
    const string Help = """
        Move pods to better nodes and even out the load, once.

        Prints the moves with their reasons, makes them and waits. A new pod is ready
        before the old one ends, unless it must never run twice. Disruption budgets hold.
        Lists the pods that it skipped because they may not move, and why.
        Exits with 1 if a planned pod stays, or is still moving at the timeout.

        Which pods may move is none, replicas (those with a ready sibling) or all (that
        can run beside their replacement). The annotation gossip.dev/rebalance overrides
        this both ways. The cluster's setting says which pods move without this command.

        Examples:
          gossip rebalance --dry-run
          gossip rebalance --pods all --timeout 5m
          gossip rebalance --set replicas
        """;

    const int MaxSkippedShown = 50;

    public static Command Create()
    {
        var dryRun = new Option<bool>("--dry-run") { Description = "Only print the moves" };
        var pods = Policy("--pods", "Which pods may move: none, replicas or all; default: the cluster's setting, but at least replicas");
        var set = Policy("--set", "Only change the cluster's setting");
        var timeout = new Option<string>("--timeout")
        {
            Description = "How long to wait, such as 90s or 10m; 0 for no limit",
            DefaultValueFactory = _ => "15m",
        };
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("rebalance", Help) { dryRun, pods, set, timeout, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var limit = DrainVerb.ReadTimeout(parsed.GetValue(timeout)!);
            var asJson = parsed.GetValue(json);
            var isDryRun = parsed.GetValue(dryRun);
            if (parsed.GetValue(set) is not null && (isDryRun || parsed.GetValue(pods) is not null))
                throw new CliFailure("--set only changes the setting: leave out --dry-run and --pods", 2);
            using var node = server.Connect(parsed, TimeSpan.FromSeconds(30));
            var client = new MoveClient(node);
            if (parsed.GetValue(set) is { } word) return await SetAsync(client, word, asJson, cancel);

            var setting = (await client.StatusAsync(cancel)).Setting;
            var policy = parsed.GetValue(pods) ?? (setting == "all" ? setting : "replicas");
            var run = new Rebalancing(node, Invocation.Of(parsed).Time, asJson ? _ => { } : move => Output.Line(move.ToString()));
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            if (limit > TimeSpan.Zero) deadline.CancelAfter(limit);
            var hasTimedOut = false;
            try
            {
                await run.RunAsync(policy, isDryRun, deadline.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                hasTimedOut = true;
            }
            if (run.Moves.Count == 0 && policy != "all" && (await client.PlanAsync("all", evensOut: true, cancel)).Moves is [var other, ..])
                Output.Note($"with '--pods all', {other}");
            return Report(new RebalanceReport(setting, policy, isDryRun, hasTimedOut, run.Obstacle, run.Moves, run.Skipped), asJson);
        });
        return command;
    }

    static Option<string?> Policy(string name, string description) =>
        new Option<string?>(name) { Description = description }.AcceptOnlyFromAmong("none", "replicas", "all");

    static async Task<int> SetAsync(MoveClient client, string word, bool asJson, CancellationToken cancel)
    {
        await client.SetAsync(word, cancel);
        if (asJson) Output.Json(new JsonObject { ["setting"] = word }.ToJsonString(ResponseJson.Default.Options));
        else Output.Line($"pods that move by themselves: {word}");
        return 0;
    }

    static void ShowSkipped(IReadOnlyList<SkippedPod> pods)
    {
        foreach (var pod in pods.Take(MaxSkippedShown)) Output.Line($"{pod.Namespace}/{pod.Name} on {pod.Node} is skipped: {pod.Why}");
        if (pods.Count > MaxSkippedShown) Output.Line($"{pods.Count - MaxSkippedShown} more pods are skipped: --json lists them all");
    }

    static int Report(RebalanceReport report, bool asJson)
    {
        if (asJson) Output.Json(report, ReportJson.Default.RebalanceReport);
        else ShowSkipped(report.Skipped);
        var summary = $"{report.Moves.Count(move => move.State == PodMove.Moved)} of {report.Moves.Count} pods moved";
        if (report.Obstacle is { } obstacle)
        {
            if (!report.DryRun) throw new CliFailure($"no pod can move now, because {obstacle}");
            Output.Note($"warning: no pod can move now, because {obstacle}");
        }
        if (report.TimedOut) throw new CliFailure($"{summary} before the timeout. Moves that have begun go on: see 'gossip top -A'");
        if (report.Moves.Any(move => move.State is PodMove.Stayed or PodMove.Failed)) throw new CliFailure(summary);
        if (asJson) return 0;
        if (report.Moves.Count == 0) Output.Line($"no pod that may move has a better node (--pods {report.Pods})");
        else Output.Line(report.DryRun ? "nothing was moved (dry run). A real run plans again after these, and may move more" : summary);
        return 0;
    }
}
