using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Spectre.Console;

namespace Gossip.Cli.Verbs;

/// <summary>Where everything in manifests would go, without changing anything.</summary>
static class PlanVerb
{
    /// <summary>A plan of 10,000 pods takes seconds, and may wait for another's.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static Command Create()
    {
        var files = new ManifestOptions();
        var command = files.AddTo(new Command("plan", """
            Show where the pods in manifests would run, and change nothing.

            Takes the same files as apply. Also shows which objects would be removed,
            which pods would be evicted, and which would not fit and why. A plan
            compares all nodes and the scheduler samples a few, so real placements may
            differ. Exits with 0 if every pod fits, 1 if one does not, and 2 if a manifest
            is invalid.

            Examples:
              gossip plan -f examples/manifests/hello.yaml
              gossip plan -f manifests/ --json
            """), files.Pull);
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = files.Server.Connect(parsed, Patience);
            var conversion = await files.ReadAsync(parsed, node, needsCluster: true, Preparation.Look, cancel);
            var input = new CheckedFiles(conversion, files.Namespace(parsed)).ThrowIfInvalid();
            var wantsJson = parsed.GetValue(files.Json);
            var isLive = !wantsJson && Screen.IsLive;
            if (!wantsJson) input.PrintWarnings();
            var plan = isLive
                ? await new Status(Screen.Console).StartAsync("planning", _ => input.ReportAsync(node, place: true, cancel))
                : await input.ReportAsync(node, place: true, cancel);
            if (plan.Items("faults") is { Count: > 0 } faults) throw CheckedFiles.Invalid(faults.Select(ApplyVerb.Line));
            if (!wantsJson && plan["failoverWarnings"] is not null)
                foreach (var warning in plan.Texts("failoverWarnings")) Output.Note($"warning: {warning}");
            if (wantsJson) Output.Json(plan.ToJsonString(ResponseJson.Default.Options));
            else if (isLive) Screen.Draw(PlanPage.Table(plan).Draw());
            else foreach (var line in PlanPage.Lines(plan)) Output.Line(line);
            if (!wantsJson) Output.Line(PlanPage.Summary(plan));
            return plan.Part("placement").Flag("fits") ? 0 : 1;
        });
        return command;
    }
}
