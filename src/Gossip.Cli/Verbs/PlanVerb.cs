using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Manifests;
using Spectre.Console;

namespace Gossip.Cli.Verbs;

/// <summary>Where everything in manifests would go, without changing anything.</summary>
static class PlanVerb
{
    /// <summary>A plan of 10,000 pods takes seconds, and may wait for another's.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static Command Create()
    {
        var files = ManifestOptions.Files();
        var ns = ManifestOptions.Namespace();
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("plan", """
            Show where the pods in manifests would run, and change nothing.

            Also shows which pods would be evicted, and which would not fit and why. A plan
            compares all nodes and the scheduler samples a few, so real placements may
            differ. Exits with 0 if every pod fits, 1 if one does not, and 2 if a manifest
            is invalid.

            Examples:
              gossip plan -f examples/manifests/hello.yaml
              gossip plan -f manifests/ --json
            """) { files, ns, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var set = ManifestFiles.Read(parsed.GetValue(files)!, Console.OpenStandardInput());
            var @namespace = parsed.GetValue(ns)!;
            ManifestPlan.Of(set, @namespace); // faults are told by file and line, which only we know
            using var node = new NodeClient(parsed.GetValue(server)!, Patience);
            var wantsJson = parsed.GetValue(json);
            var isLive = !wantsJson && Screen.IsLive;
            var plan = isLive
                ? await new Status(Screen.Console).StartAsync("planning", _ => AskAsync(node, set, @namespace, cancel))
                : await AskAsync(node, set, @namespace, cancel);
            if (plan.Items("faults") is { Count: > 0 } faults) throw ManifestPlan.Refusal(faults.Select(ApplyVerb.Line));
            if (wantsJson) Output.Json(plan.ToJsonString(ResponseJson.Default.Options));
            else if (isLive) Screen.Draw(PlanPage.Table(plan).Draw());
            else foreach (var line in PlanPage.Lines(plan)) Output.Line(line);
            if (!wantsJson) Output.Line(PlanPage.Summary(plan));
            return plan.Part("placement").Flag("fits") ? 0 : 1;
        });
        return command;
    }

    static async Task<JsonObject> AskAsync(NodeClient node, ManifestSet set, string ns, CancellationToken cancel)
    {
        var documents = new JsonArray([.. set.Manifests.Select(manifest => manifest.Root.DeepClone())]);
        return (await node.PostAsync($"gossip/v1/plan?place=true&namespace={Uri.EscapeDataString(ns)}",
            new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = documents }, cancel)).Fields();
    }
}
