using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Services;
using Gossip.Cli.Storage;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Verbs;

/// <summary>Makes the cluster want what the manifests say.</summary>
static class ApplyVerb
{
    public static Command Create()
    {
        var files = new ManifestOptions();
        var dry = new Option<bool>("--dry-run") { Description = "Print the plan and change nothing; needs no running node" };
        var (wait, timeout) = (WaitPrinter.WaitOption(), WaitPrinter.TimeoutOption());
        var command = files.AddTo(new Command("apply", """
            Run manifests, Compose files, systemd units or Score files.

            If one file is invalid, nothing is changed. What an application's files no longer
            have is removed, except volumes. Reads UTF-8, UTF-16 and UTF-32.
            A Compose service with only 'build' is built by Docker or Podman, and pushed.

            Examples:
              gossip apply -f examples/manifests/hello.yaml
              gossip apply -f compose.yaml --wait
              gossip apply -f web@.service --instance 1 --instance 2
              gossip apply --dry-run -f manifests/
              cat web.yaml | gossip apply -f - --server https://127.0.0.1:8081
            """), dry, wait, timeout, files.Pull);
        command.SetAction(async (parsed, cancel) =>
        {
            var (limit, json) = (DrainVerb.ReadTimeout(parsed.GetValue(timeout)!), parsed.GetValue(files.Json));
            using var node = files.Server.Connect(parsed);
            var conversion = await files.ReadAsync(
                parsed, node, needsCluster: !parsed.GetValue(dry), parsed.GetValue(dry) ? Preparation.Look : Preparation.Push, cancel);
            var input = new CheckedFiles(conversion, files.Namespace(parsed));
            if (parsed.GetValue(dry)) return await PrintAsync(input, node, files.IsServerNamed(parsed), json, cancel);
            input.ThrowIfInvalid().PrintWarnings();
            var store = new ApiObjectStore(node) { Time = Invocation.Of(parsed).Time };
            var changes = await input.PlanChangesAsync(store, cancel);
            await DirectoryEdits.WriteAsync(node, conversion.Project, json, cancel);
            await ChangePrinter.PerformAsync(store, changes, json, cancel);
            await ComponentsVerb.NoteUsersAsync(node, conversion.Applications, cancel);
            await FailoverAdvice.WarnAsync(node, conversion.Applications, cancel);
            if (parsed.GetValue(wait)) await WaitPrinter.WaitAsync(store, conversion.Applications, limit, json, cancel);
            else await WaitPrinter.WarnOfTakenPortsAsync(store, conversion.Applications, cancel);
            await ApiProjectCluster.NotePlacesAsync(store, conversion.Project, cancel);
            await SiteReport.PrintAsync(node, conversion.Project, parsed.GetValue(wait) ? limit : null, store.Time, cancel);
            return 0;
        });
        return command;
    }

    /// <summary>The plan as a node sees it; without one, what the manifests alone tell.</summary>
    static async Task<int> PrintAsync(CheckedFiles input, NodeClient node, bool serverNamed, bool json, CancellationToken cancel)
    {
        var plan = input.ReportOffline();
        if (input.Offline.IsSound)
        {
            try
            {
                plan = await input.ReportAsync(node, place: false, cancel);
            }
            catch (CliFailure unreachable) when (!serverNamed && unreachable.Details.Count == 0)
            {
                if (!json) Output.Note($"planned without a cluster: {unreachable.Message}");
            }
        }
        var faults = plan.Items("faults");
        if (json) Output.Json(plan.ToJsonString(ResponseJson.Default.Options));
        else if (faults.Count == 0) Print(plan);
        else throw CheckedFiles.Invalid(faults.Select(Line));
        return faults.Count == 0 ? 0 : 2;
    }

    static void Print(JsonObject plan)
    {
        foreach (var warning in plan.Items("warnings")) Output.Line($"warning: {Line(warning)}");
        foreach (var warning in plan["failoverWarnings"] as JsonArray ?? []) Output.Line($"warning: {warning}");
        foreach (var step in plan.Items("steps"))
        {
            var ns = step.TextOrNone("namespace");
            var changes = string.Join(", ", step.Texts("changes"));
            var name = $"{(ns.Length > 0 ? ns + "/" : "")}{step.TextOrNone("name")}";
            Output.Line($"{step.TextOrNone("action"),-9} {step.TextOrNone("kind")} {name}{(changes.Length > 0 ? $" ({changes})" : "")}");
            foreach (var line in step.Texts("outlook")) Output.Line($"            {line}");
        }
    }

    internal static string Line(JsonNode? fault) =>
        new ManifestFault(fault.TextOrNone("source"), fault.Number("document"),
            new Position(fault.Number("line"), fault.Number("column")),
            fault.TextOrNone("about"), fault.TextOrNone("field"), default, fault.TextOrNone("message")).ToString();
}
