using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;

namespace Gossip.Cli.Verbs;

/// <summary>Prints the objects that <c>apply</c> would write.</summary>
static class ConvertVerb
{
    public static Command Create()
    {
        var files = new ManifestOptions();
        var command = files.AddTo(new Command("convert", """
            Print Compose files, units or Score files as Kubernetes objects.

            Needs no running node. If one answers, its units and components are used.
            Warnings go to standard error.

            Examples:
              gossip convert -f compose.yaml > shop.yaml
              gossip convert -f score.yaml --json
            """));
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = files.Server.Connect(parsed);
            var conversion = await files.ReadAsync(parsed, node, needsCluster: false, Preparation.Look, cancel);
            new CheckedFiles(conversion, files.Namespace(parsed)).ThrowIfInvalid().PrintWarnings();
            foreach (var secret in conversion.Objects.Where(manifest => manifest.Root.Annotation(ObjectMeta.Generate).Length > 0))
                Output.Note($"warning: Secret {secret.Name} gets its passwords only from 'gossip apply', not from kubectl");
            var local = conversion.Project?.Needs?.Files.Where(each => Fingerprint.HasFiles(new DiskFiles(), each.Source)) ?? [];
            if (string.Join(", ", local.Select(each => each.Name)) is { Length: > 0 } names)
                Output.Note($"warning: the files of {names} are sent only by 'gossip apply', not by kubectl");
            if (parsed.GetValue(files.Json))
            {
                var items = new JsonArray([.. conversion.Documents().Select(document => document.DeepClone())]);
                var list = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = items };
                Output.Json(list.ToJsonString(ResponseJson.Default.Options));
            }
            else Output.Document(conversion.ToYaml());
            return 0;
        });
        return command;
    }
}
