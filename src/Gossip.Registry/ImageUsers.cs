using System.Text.Json.Nodes;
using Gossip.Core.Images;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Images.Pulling;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Registry;

/// <summary>Finds the workloads that run an image now, or would start it later.</summary>
static class ImageUsers
{
    static readonly string[] Kinds = ["CronJob", "DaemonSet", "Deployment", "Job", "ReplicaSet", "ReplicationController", "StatefulSet"];

    /// <param name="isImage">Is asked about the names in that repository.</param>
    public static IEnumerable<ObjectName> Of(ClusterView view, string repository, Func<ImageName, bool> isImage)
    {
        var workloads = from kind in Kinds
                        from workload in view.ObjectIndex.OfKind(kind)
                        where !workload.Deleting && workload.Job?.EndedAt is null && ImagesOf(workload).Any(image => Matches(image))
                        select workload.Name;
        // During a rollout, pods still have a template that their workload has left. They also keep a digest that their tag has left.
        var pods = from pod in view.PodIndex.All.Concat(SleepingPods.All(view))
                   where !pod.HasEnded && !pod.Deleting && ImagesOf(pod).Any(image => Matches(image, pod))
                   select pod.Owner;
        return workloads.Concat(pods).Distinct();

        bool Matches(string text, PodView? pod = null) =>
            ImageName.TryRead(text, out var name) && name.Repository == repository && ImageReference.IsCluster(name, view)
            && (isImage(name) || pod is not null && ImagePin.Read(view.ObjectIndex.Find(ImagePin.NameOf(pod.Id, text))) is { } pin
                && isImage(name with { Digest = pin.Digest }));
    }

    /// <summary>The workloads that would start it if they were rolled back.</summary>
    /// <inheritdoc cref="Of" path="/param"/>
    public static IEnumerable<ObjectName> AfterRollback(ClusterView view, string repository, Func<ImageName, bool> isImage)
    {
        return Kinds.SelectMany(kind => view.ObjectIndex.OfKind(kind))
            .Where(workload => !workload.Deleting && workload.Revisions.Any(old => old.Template != workload.TemplateHash && Names(old)))
            .Select(workload => workload.Name);

        bool Names(RevisionView revision) => ImagesIn(JsonNode.Parse(revision.Json.Span).Below("spec")).Any(text =>
            ImageName.TryRead(text, out var name) && name.Repository == repository && ImageReference.IsCluster(name, view)
            && isImage(name));
    }

    static IEnumerable<string> ImagesOf(PodView pod) =>
        pod.Template.InitContainers.Concat(pod.Template.Containers).Select(container => container.Image);

    static IEnumerable<string> ImagesOf(ObjectView workload)
    {
        var spec = ManifestMapper.ToJson(workload)["spec"];
        return ImagesIn((spec.Below("jobTemplate", "spec") ?? spec).Below("template", "spec"));
    }

    static IEnumerable<string> ImagesIn(JsonNode? podSpec) =>
        from list in (string[])["initContainers", "containers"]
        from container in podSpec.Below(list) as JsonArray ?? []
        select container.Below("image").AsText();
}
