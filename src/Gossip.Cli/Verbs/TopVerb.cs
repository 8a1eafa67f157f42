using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Services;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Cli.Verbs;

/// <summary>What pods use.</summary>
static class TopVerb
{
    public static Command Create()
    {
        var ns = PodOptions.Namespace();
        var all = new Option<bool>("--all-namespaces", "-A") { Description = "Show pods of all namespaces" };
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("top", """
            Show the CPU and memory use of running pods.

            The runtimes measure it over one second. Memory is what the kernel cannot
            reclaim. It also shows what each pod requests, its node, and why it moved.

            Examples:
              gossip top
              gossip top -A --json
            """) { ns, all, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var everywhere = parsed.GetValue(all);
            if (everywhere && parsed.GetResult(ns) is { Implicit: false })
                throw new CliFailure("give --namespace or --all-namespaces, not both", 2);
            using var node = server.Connect(parsed, TimeSpan.FromSeconds(30));
            var path = everywhere ? "pods" : $"namespaces/{Uri.EscapeDataString(parsed.GetValue(ns)!)}/pods";
            var list = await node.GetAsync($"apis/metrics.k8s.io/v1beta1/{path}", cancel);
            var used = list.Items("items").Select(Read).ToArray();
            var placements = await Placements.FindAsync(node, everywhere ? "" : parsed.GetValue(ns)!, cancel);
            for (var i = 0; i < used.Length; i++)
                if (placements?[(used[i].Namespace, used[i].Name)].FirstOrDefault() is { } placed)
                    used[i] = used[i] with { Node = placed.Node, Requested = placed.Requested, Move = placed.Move };
            if (parsed.GetValue(json)) Output.Json(used, ReportJson.Default.PodUseArray);
            else
            {
                Screen.Draw(Table(used, everywhere).Draw());
                // In a cell, the reasons would wrap the rows.
                foreach (var pod in used)
                    if (pod.Move is { } move) Output.Note($"{pod.Name}: {move.Message}");
                await NoteSleepersAsync(new WorkloadReader(node), everywhere ? "" : parsed.GetValue(ns)!, cancel);
            }
            return 0;
        });
        return command;
    }

    static async Task NoteSleepersAsync(WorkloadReader reader, string scope, CancellationToken cancel)
    {
        var asleep = 0;
        foreach (var kind in (string[])["Deployment", "StatefulSet"])
            asleep += (await reader.ListAsync(kind, scope, cancel)).Count(SleepCondition.IsAsleep);
        if (asleep > 0)
            Output.Note($"{asleep} {(asleep == 1 ? "service is" : "services are")} asleep until the next connection: see 'gossip ps'");
    }

    internal static PodUse Read(JsonNode? pod)
    {
        long nano = 0, memory = 0;
        foreach (var container in pod.Items("containers"))
        {
            var usage = container.Part("usage");
            var cpu = usage.Text("cpu").TrimEnd('n');
            if (!long.TryParse(cpu, NumberStyles.None, CultureInfo.InvariantCulture, out var used))
                throw new CliFailure($"'{cpu}' is not a number of nanocores");
            nano += used;
            memory += Quantity.TryReadWhole(usage.Text("memory"), out var bytes, out var problem) ? bytes : throw new CliFailure(problem);
        }
        var about = pod.Part("metadata");
        return new PodUse(about.Text("namespace"), about.Text("name"), nano / 1_000_000, memory);
    }

    internal static TextTable Table(IEnumerable<PodUse> used, bool everywhere)
    {
        var table = new TextTable(
            [.. everywhere ? ["NAMESPACE"] : Array.Empty<string>(), "NAME", "CPU", "MEMORY", "CPU-REQ", "MEMORY-REQ", "NODE", "MOVE"]);
        foreach (var pod in used)
            table.Add(
            [
                .. everywhere ? [pod.Namespace] : Array.Empty<Cell>(), pod.Name, $"{pod.MilliCpu}m", $"{pod.Memory >> 20}Mi",
                pod.Requested is null ? "?" : $"{pod.Requested.MilliCpu}m", pod.Requested is null ? "?" : $"{pod.Requested.Memory >> 20}Mi",
                pod.Node ?? "?",
                pod.Move is { } move ? $"{move.State} {(move.State == PodMove.Stayed ? "on" : "from")} {move.From}" : "",
            ]);
        return table;
    }
}
