using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Formats.Applying;

namespace Gossip.Cli.Verbs;

/// <summary>Removes what <c>apply</c> made of the same files.</summary>
static class DeleteVerb
{
    public static Command Create()
    {
        var files = new ManifestOptions();
        var volumes = new Option<bool>("--volumes")
        {
            Description = "Also delete the data: volumes, generated passwords, and the namespaces that manifests list",
        };
        var command = files.AddTo(new Command("delete", """
            Delete what was applied from files, and keep its volumes.

            Takes the same files and options as apply. It does not wait for pods to end.

            Examples:
              gossip delete -f compose.yaml
              gossip delete -f score.yaml --volumes
            """), volumes);
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = files.Server.Connect(parsed);
            var conversion = await files.ReadAsync(parsed, node, needsCluster: true, Preparation.None, cancel);
            new CheckedFiles(conversion, files.Namespace(parsed)).ThrowIfInvalid();
            // Keys without an effect do not matter now, but options without one do.
            foreach (var unused in conversion.Diagnostics.Warnings.Where(warning => warning.Source is ['-', '-', ..]))
                Output.Note($"warning: {unused}");
            var store = new ApiObjectStore(node);
            var plan = await ChangePlan.OfDeleteAsync(store, conversion.Applications, parsed.GetValue(volumes), cancel);
            var done = await ChangePrinter.PerformAsync(store, plan, parsed.GetValue(files.Json), cancel);
            if (done.Count == 0 && plan.Inventories.All(inventory => inventory.Before is null))
                Output.Note("nothing from these files is in the cluster; check --namespace and --name");
            else if (!parsed.GetValue(volumes) && plan.Removals.Any(removal => removal.Action == ObjectAction.Kept))
                Output.Note("what holds data or is shared was kept; --volumes deletes the data too");
            foreach (var (name, _, _, _) in plan.Removals.Where(each => each.Present!.Annotation(ObjectMeta.BindMount) == "true"))
                Output.Note($"a bind mount stays even with --volumes; 'kubectl delete pvc -n {name.Namespace} {name.Name}' deletes it");
            if (plan.Removals.Any(removal => removal.KeepsFiles == true))
                Output.Note("the files of anonymous volumes stay as released volumes; 'kubectl get pv' lists them");
            await ComponentsVerb.NoteUsersAsync(node, conversion.Applications, cancel);
            return 0;
        });
        return command;
    }
}
