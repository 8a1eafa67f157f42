using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

enum UnitAction : byte { Start, Stop, Restart }

/// <summary>The units of a namespace. Whether one is stopped is stored in its workload, as kubectl would store it.</summary>
sealed class ClusterUnits(NodeClient node, string @namespace)
{
    readonly ApiObjectStore store = new(node);

    public async Task<AppliedUnit[]> ListAsync(CancellationToken cancel) =>
    [
        .. (await store.InventoriesAsync(@namespace, cancel)).Select(AppliedUnit.Of).OfType<AppliedUnit>()
            .OrderBy(unit => unit.Service.ToString(), StringComparer.Ordinal),
    ];

    /// <param name="patterns">Names, with or without <c>.service</c>, or globs.</param>
    /// <exception cref="CliFailure">One matches no unit.</exception>
    public async Task<(UnitName Name, AppliedUnit Unit)[]> FindAsync(IEnumerable<string> patterns, CancellationToken cancel)
    {
        var all = (await ListAsync(cancel))
            .SelectMany(unit => new[] { unit.Service, unit.Timer }.OfType<UnitName>(), (unit, name) => (Name: name, Unit: unit)).ToArray();
        return [.. patterns.SelectMany(pattern => Array.FindAll(all, each => Matches(pattern, each.Name)) is [_, ..] found
            ? found
            : throw new CliFailure($"no unit matches '{pattern}'; 'gossip units -n {@namespace}' lists them")).Distinct()];

        static bool Matches(string pattern, UnitName name) =>
            UnitName.ParseLoosely(pattern) is { } exact ? exact == name : Glob.Matches(pattern, name.ToString());
    }

    public async Task<UnitStatus[]> StatusAsync(IReadOnlyList<AppliedUnit> units, CancellationToken cancel)
    {
        if (units.Count == 0) return [];
        var pods = (await LabelledAsync("Pod", cancel)).ToLookup(pod => pod.Label(PodRelations.UnitLabel));
        var workloads = new Dictionary<ObjectName, JsonObject>();
        foreach (var kind in units.Select(unit => unit.Workload.Kind).Distinct())
            foreach (var workload in await LabelledAsync(kind, cancel)) workloads[NameOf(kind, workload)] = workload;
        return [.. units.SelectMany(unit =>
            UnitStatus.Of(unit, workloads.GetValueOrDefault(unit.Workload), [.. pods[unit.Workload.Name]], store.Time.GetUtcNow()))];
    }

    public async Task ChangeAsync(UnitName name, AppliedUnit unit, UnitAction action, CancellationToken cancel)
    {
        var workload = await store.FindAsync(unit.Workload, cancel)
            ?? throw new CliFailure($"{unit.Workload} of {name} is gone: apply the unit again");
        var stops = action == UnitAction.Stop;
        if (name == unit.Timer) await PatchAsync(unit.Workload, new JsonObject { ["suspend"] = stops }, cancel);
        else if (unit.Workload.Kind == "CronJob") await ChangeTimedAsync(unit.Workload, workload, action, cancel);
        else if (unit.Workload.Kind != "Job") await ChangeServiceAsync(unit, workload, action, cancel);
        else if (stops && !HasEnded(workload)) await PatchAsync(unit.Workload, new JsonObject { ["suspend"] = true }, cancel);
        else if (!stops && (action == UnitAction.Restart || HasEnded(workload) || UnitStatus.IsStopped(workload)))
            await RunAsync(unit.Workload, workload, workload["spec"], cancel);
    }

    public Task<ChangePlan> PlanDestructionAsync(IEnumerable<AppliedUnit> units, CancellationToken cancel) => ChangePlan.OfDeleteAsync(
        store, [.. units.Select(unit => new Application(FileFormats.Unit, unit.Workload.Name, @namespace))], volumes: false, cancel);

    async Task ChangeServiceAsync(AppliedUnit unit, JsonObject workload, UnitAction action, CancellationToken cancel)
    {
        var (spec, stops) = (new JsonObject(), action == UnitAction.Stop);
        if (unit.Workload.Kind == "Deployment") spec["replicas"] = stops ? 0 : 1;
        else UnitPod.At(spec, "template", "spec", "nodeSelector")[UnitStatus.StoppedLabel] = stops ? "true" : null;
        if (action == UnitAction.Restart)
            UnitPod.At(spec, "template", "metadata", "annotations")["gossip.dev/restarted-from"] =
                workload.Below("metadata", "resourceVersion").AsText();
        // A service that has ended keeps its pod, and starts again in a new one.
        UnitStatus[] before = action == UnitAction.Start ? await StatusAsync([unit], cancel) : [];
        await PatchAsync(unit.Workload, spec, cancel);
        foreach (var ended in before.Where(status => status is { State: "failed" or "inactive", Pod.Length: > 0 }))
            await store.DeleteAsync(new ObjectName("Pod", @namespace, ended.Pod), cancel);
    }

    /// <summary>Runs a timer's service now, or ends its current run. The timer goes on.</summary>
    async Task ChangeTimedAsync(ObjectName name, JsonObject cronJob, UnitAction action, CancellationToken cancel)
    {
        var jobs = (await node.GetAsync(CollectionOf("Job"), cancel)).Items("items").OfType<JsonObject>();
        JsonObject[] running = [.. jobs.Where(job => job.Below("spec", "template", "metadata", "labels", PodRelations.UnitLabel).AsText()
            == name.Name && !HasEnded(job))];
        if (action == UnitAction.Start && running.Length > 0) return;
        foreach (var job in running) await store.DeleteAsync(NameOf("Job", job), cancel);
        if (action == UnitAction.Stop) return;
        var owner = new JsonObject
        {
            ["apiVersion"] = "batch/v1",
            ["kind"] = name.Kind,
            ["name"] = name.Name,
            ["uid"] = cronJob.Below("metadata", "uid").AsText(),
        };
        var source = new JsonObject { ["metadata"] = new JsonObject { ["ownerReferences"] = new JsonArray(owner) } };
        await RunAsync(new("Job", @namespace, $"{name.Name}-manual"), source, cronJob.Below("spec", "jobTemplate", "spec"), cancel);
    }

    async Task RunAsync(ObjectName name, JsonObject source, JsonNode? spec, CancellationToken cancel)
    {
        var job = ObjectMeta.New("batch/v1", "Job", name.Name);
        foreach (var key in (string[])["labels", "annotations", "ownerReferences"])
            if (source.Below("metadata", key) is { } value) job["metadata"]![key] = value.DeepClone();
        job["spec"] = new JsonObject
        {
            ["backoffLimit"] = spec.Below("backoffLimit")?.DeepClone(),
            ["template"] = spec.Below("template")?.DeepClone(),
        };
        await store.RecreateAsync(name, job, cancel);
    }

    static bool HasEnded(JsonObject job) => job.Below("status", "conditions") is JsonArray conditions
        && conditions.Any(each => each.Below("type").AsText() is "Complete" or "Failed" && each.Below("status").AsText() == "True");

    Task<JsonNode> PatchAsync(ObjectName name, JsonObject spec, CancellationToken cancel) =>
        node.PatchAsync($"{CollectionOf(name.Kind)}/{Uri.EscapeDataString(name.Name)}", new JsonObject { ["spec"] = spec }, cancel);

    async Task<IEnumerable<JsonObject>> LabelledAsync(string kind, CancellationToken cancel) =>
        (await node.GetAsync($"{CollectionOf(kind)}?labelSelector={Uri.EscapeDataString(PodRelations.UnitLabel)}", cancel))
        .Items("items").OfType<JsonObject>();

    ObjectName NameOf(string kind, JsonObject found) => new(kind, @namespace, found.Below("metadata", "name").AsText());

    string CollectionOf(string kind) => ServedKinds.Of(kind)!.CollectionPath(Uri.EscapeDataString(@namespace));
}
