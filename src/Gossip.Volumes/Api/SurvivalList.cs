using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Volumes.Api;

/// <summary>For <c>gossip ps</c> and <c>apply</c>: the losses that each workload would not survive, and the state of its volumes.</summary>
static class SurvivalList
{
    /// <param name="namespace">Empty for all, and then without the warnings for <c>apply</c>.</param>
    /// <param name="seesClaims">Whether the caller may list claims.</param>
    public static JsonObject Read(ClusterView view, string @namespace, bool seesClaims)
    {
        var cluster = new ClusterIndex(view);
        var warns = seesClaims && @namespace.Length > 0;
        var workloads = new JsonArray();
        foreach (var workload in @namespace.Length == 0 ? view.ObjectIndex.All : view.ObjectIndex.InNamespace(@namespace))
        {
            if (workload.NameConflict || ObjectKinds.WorkloadOf(workload.Name) is null && workload.Name.Kind != CronJobKind.Kind) continue;
            var row = new JsonObject
            {
                ["kind"] = workload.Name.Kind,
                ["namespace"] = workload.Name.Namespace,
                ["name"] = workload.Name.Name,
                ["volumes"] = seesClaims ? SurvivalJson.VolumesOf(workload, cluster) : [],
            };
            if (warns && FailoverWarnings.ReplicatedTemplateOf(workload, view) is { } template) row["images"] = ImagesOf(template);
            workloads.Add((JsonNode)row.WithRisks(cluster.Survival.OfWorkload(workload.Uid)));
        }
        var warnings = (warns ? FailoverWarnings.In(@namespace, view) : []).Select(warning => new JsonObject
        {
            ["objects"] = Texts(warning.Objects.Select(name => name.ToString())),
            ["message"] = warning.Message,
        });
        return new JsonObject { ["workloads"] = workloads, ["warnings"] = new JsonArray([.. warnings]) };
    }

    /// <summary>The caller reads the images, which may take long, and compares their <c>VOLUME</c>s with the mounts.</summary>
    static JsonArray ImagesOf(PodTemplate template) => !RuntimeNames.RunsImages(template.RuntimeClass) ? [] : new JsonArray(
    [
        .. template.Containers.Select(container => new JsonObject
        {
            ["image"] = container.Image,
            ["mounts"] = Texts(container.Mounts.Select(mount => mount.Path)),
            ["coversInner"] = ContainerAnnotations.KeepsImageVolumes(template.Annotations) || template.RuntimeClass == RuntimeNames.Oci,
        }),
    ]);

    static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];
}
