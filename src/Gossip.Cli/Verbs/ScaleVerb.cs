using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Services;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Verbs;

/// <summary>Sets the number of replicas of services that <c>gossip ps</c> lists.</summary>
static class ScaleVerb
{
    sealed record Change(SelectedService Service, int Replicas);

    public static Command Create()
    {
        var counts = new Argument<string[]>("service=replicas")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "A service as 'gossip ps' shows it, or APPLICATION/SERVICE, and its number of replicas",
        };
        var ns = new Option<string?>("--namespace", "-n") { Description = "The namespace; default: all that you may read" };
        var (wait, timeout) = (WaitPrinter.WaitOption(), WaitPrinter.TimeoutOption());
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        var command = new Command("scale", """
            Set the number of replicas of services.

            The number stays through later applies, unless the file has one of its own.

            Examples:
              gossip scale web=3 --wait
              gossip scale shop/web=2 shop/worker=0
            """) { counts, ns, wait, timeout, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var (limit, asJson) = (DrainVerb.ReadTimeout(parsed.GetValue(timeout)!), parsed.GetValue(json));
            var wanted = Parse(parsed.GetValue(counts)!);
            using var node = server.Connect(parsed);
            var selection = await ServiceSelection.ReadAsync(node, parsed.GetValue(ns), cancel);
            var changes = Array.ConvertAll(wanted, each => new Change(OnlyService(selection, each.Name), each.Replicas));
            string[] problems =
                [.. changes.Select(change => WhyNot(change) is { } why ? $"{change.Service.Name} {why}" : null).OfType<string>()];
            if (problems.Length > 0) throw new CliFailure("nothing was scaled:", 1, problems);
            List<string> lines = [];
            foreach (var (service, replicas) in changes)
            {
                await node.PatchAsync(
                    $"{service.Path}/scale", new JsonObject { ["spec"] = new JsonObject { ["replicas"] = replicas } }, cancel);
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"{service.Name} scaled to {replicas}"));
                if (!asJson) Output.Line(lines[^1]);
                await NoteOtherWritersAsync(node, service, cancel);
            }
            if (asJson) Output.Json([.. lines], ReportJson.Default.StringArray);
            var store = new ApiObjectStore(node) { Time = Invocation.Of(parsed).Time };
            if (parsed.GetValue(wait))
                await WaitPrinter.WaitAsync(store, [.. changes.Select(change => change.Service.ToApplication())], limit, asJson, cancel);
            return 0;
        });
        return command;
    }

    /// <summary>Takes <c>web=3 api=2</c> as Docker does, and <c>web 3</c>.</summary>
    static (string Name, int Replicas)[] Parse(string[] arguments)
    {
        if (arguments is [var name, var count] && !name.Contains('=') && !count.Contains('=')) arguments = [$"{name}={count}"];
        return Array.ConvertAll(arguments, argument =>
            argument.Split('=', 2) is [{ Length: > 0 } service, var text]
            && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas)
                ? (service, replicas)
                : throw new CliFailure($"'{argument}' is not a service with a number of replicas: write web=3", 2));
    }

    static SelectedService OnlyService(ServiceSelection selection, string name) => selection.Find(name) switch
    {
        [var only] => only,
        var several => throw new CliFailure(
            $"'{name}' has several services. Choose one of these:", 2, several.Select(one => $"{name.TrimEnd('/')}/{one.Name.Name}")),
    };

    static string? WhyNot(Change change) => change.Service.Workload switch
    {
        var unit when ServiceRestart.IsUnit(unit) =>
            "is a unit, which runs once: use 'gossip units stop UNIT', or apply more instances of a template",
        { Kind: "DaemonSet" } => "runs once on each node: remove mode: global, or change its placement",
        { Kind: "Job" or "CronJob" or "Pod" } => "has no replicas that are kept running",
        { Root: var root } when change.Replicas > 1 && root.Annotation(Formats.Compose.Mapping.SwarmTemplates.SlotKey) == "true" =>
            "has {{.Task.Slot}} in its file, and replicas have no numbers: use {{.Task.Name}}",
        var workload when change.Replicas > 1 && HasFilesOfOneReplica(workload) =>
            "writes to a volume that its replicas would share, which corrupts a database. If it can share, set the replicas in its file",
        _ => null,
    };

    /// <summary>Its updates stop the old pod first for the same reason.</summary>
    static bool HasFilesOfOneReplica(Workload workload)
    {
        var spec = workload.Template.Below("spec");
        var lasting = Replica.Objects(spec.Below("volumes"))
            .Where(volume => (volume["persistentVolumeClaim"] ?? volume["hostPath"]) is not null)
            .Select(volume => volume["name"].AsText()).ToHashSet();
        var writes = Replica.Objects(spec.Below("containers")).SelectMany(container => Replica.Objects(container["volumeMounts"]))
            .Any(mount => lasting.Contains(mount["name"].AsText()) && mount["readOnly"]?.ToString() != "true");
        var isSingle = Replica.Number(workload.Root.Below("spec", "replicas"), 1) <= 1;
        var stopsFirst = workload.Root.Below("spec", "strategy", "type").AsText() == "Recreate" || workload.Kind == "StatefulSet";
        return writes && isSingle && stopsFirst;
    }

    static async Task NoteOtherWritersAsync(NodeClient node, SelectedService service, CancellationToken cancel)
    {
        var name = service.Name;
        if (AppliedKeys.HadReplicas(service.Workload.Root))
            Output.Note($"the file of {name} has a number of replicas, which the next apply sets");
        foreach (var autoscaler in await new WorkloadReader(node).ListAsync("HorizontalPodAutoscaler", name.Namespace, cancel))
            if (autoscaler.Below("spec", "scaleTargetRef") is var target
                && (target.Below("kind").AsText(), target.Below("name").AsText()) == (name.Kind, name.Name))
                Output.Note($"warning: the autoscaler {Workload.NameOf(autoscaler)} also sets the replicas of {name}: change its bounds");
    }
}
