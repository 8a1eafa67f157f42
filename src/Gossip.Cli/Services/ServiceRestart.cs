using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Services;

/// <summary>Restarts a service in the way that its kind allows.</summary>
/// <param name="timeout">For each pod of a workload that has no rollouts.</param>
sealed class ServiceRestart(NodeClient node, ApiObjectStore store, TimeSpan timeout)
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    public static bool IsUnit(Workload workload) => workload.Root.Label(PodRelations.UnitLabel).Length > 0;

    /// <summary>Null if it can be restarted.</summary>
    public static string? WhyNot(SelectedService service) => service.Workload switch
    {
        // A migration must not run again because its application restarts.
        { Kind: var kind } when !service.IsNamed && (kind is "Job" or "CronJob" || service.HasFinished) =>
            "is a task, which runs again only if you name it",
        var unit when IsUnit(unit) => null,
        { Kind: "CronJob", Name: var name } => $"runs on a schedule: to run it now, use 'kubectl create job NAME --from=cronjob/{name}'",
        { Kind: "Pod" } => "has no workload that would replace it: delete it, and create it again",
        { Root: var root } when root.Below("spec", "paused")?.ToString() == "true" => "is paused: run 'kubectl rollout resume' first",
        { Root: var root, Name: var name } when root.Below("spec", "replicas").AsInteger() == 0 =>
            $"has no replicas: start it with 'gossip scale {name}=1'",
        _ => null,
    };

    public Task RunAsync(SelectedService service, CancellationToken cancel) => service.Workload switch
    {
        var unit when IsUnit(unit) => RestartUnitAsync(service, cancel),
        { Kind: "Job" } => RunAgainAsync(service, cancel),
        { Kind: "ReplicaSet" or "ReplicationController" } => ReplacePodsAsync(service, cancel),
        { Root: var root } when root.Below("spec", "updateStrategy", "type").AsText() == "OnDelete" => ReplacePodsAsync(service, cancel),
        _ => RollOutAsync(service, cancel),
    };

    /// <summary>The annotation is that of <c>kubectl rollout restart</c>, which an apply keeps.</summary>
    Task<JsonNode> RollOutAsync(SelectedService service, CancellationToken cancel)
    {
        var now = store.Time.GetUtcNow().ToString("o", CultureInfo.InvariantCulture);
        var template = new JsonObject().WithAnnotation("kubectl.kubernetes.io/restartedAt", now);
        return node.PatchAsync(
            service.Path, new JsonObject { ["spec"] = new JsonObject { ["template"] = template } }, cancel, warns: false);
    }

    async Task RestartUnitAsync(SelectedService service, CancellationToken cancel)
    {
        var units = new ClusterUnits(node, service.Name.Namespace);
        var unit = Array.Find(await units.ListAsync(cancel), one => one.Workload == service.Name)
            ?? throw new CliFailure($"{service.Workload} belongs to no applied unit: apply the unit again");
        await units.ChangeAsync(unit.Service, unit, UnitAction.Restart, cancel);
    }

    async Task RunAgainAsync(SelectedService service, CancellationToken cancel)
    {
        var (name, old) = (service.Name, service.Workload.Root);
        var job = ObjectMeta.New("batch/v1", name.Kind, name.Name);
        foreach (var key in (string[])["labels", "annotations", "ownerReferences"])
            if (old.Below("metadata", key) is { } value) job["metadata"]![key] = value.DeepClone();
        var spec = old["spec"]!.DeepClone().AsObject();
        job["spec"] = spec;
        // The cluster derives these from the old Job's uid, or has noted that it is over.
        if (spec["manualSelector"]?.ToString() != "true") spec.Remove("selector");
        foreach (var labels in new[] { job.Below("metadata", "labels"), spec.Below("template", "metadata", "labels") }.OfType<JsonObject>())
            foreach (var key in JobKind.UidLabels) labels.Remove(key);
        (job.Below("metadata", "annotations") as JsonObject)?.Remove(FinishedMark.Key);
        if (await store.CheckCreateAsync(name, job, null, cancel) is { IsDenial: true } denied) throw new CliFailure(denied.Message);
        await store.RecreateAsync(name, job, cancel);
    }

    /// <summary>One at a time, so that the other replicas serve meanwhile.</summary>
    async Task ReplacePodsAsync(SelectedService service, CancellationToken cancel)
    {
        var reader = new WorkloadReader(node);
        var pods = await reader.PodsOfAsync(service.Workload, cancel);
        foreach (var (index, pod) in pods.Index())
        {
            await store.DeleteAsync(new ObjectName("Pod", service.Name.Namespace, Workload.NameOf(pod)), cancel);
            var started = store.Time.GetTimestamp();
            while (index < pods.Length - 1 && (await store.ReadinessAsync(service.Name, cancel)) is { State: not ReadyState.Ready } unready)
            {
                if (store.Time.GetElapsedTime(started) > timeout)
                    throw new CliFailure($"{service.Workload} is not ready again, so its other pods stay: {unready.Message}");
                await Task.Delay(Interval, store.Time, cancel);
            }
        }
    }
}
