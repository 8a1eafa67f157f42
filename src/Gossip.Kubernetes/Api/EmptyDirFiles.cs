using System.Text.Json.Nodes;
using Gossip.Core.Pods.Access;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Api;

/// <summary><c>GET /gossip/v1/nodes/NODE/files</c>: the emptyDirs of a node whose files would end with their pods.</summary>
static class EmptyDirFiles
{
    public static async Task<ApiAnswer> ListAsync(ClusterAccess access, string name, CancellationToken cancel)
    {
        var view = (await access.LookAsync(cancel)).View;
        if (view.Nodes.FirstOrDefault(one => one.Member.Name == name)?.Member is not { } node)
            return Statuses.NotFound(NodeKind.Instance, name);
        var candidates =
            from pod in view.Pods
            from placement in pod.Admissions
            where placement.Node == node.Id && !placement.HasEnded
            from volume in pod.Template.Volumes.OfType<EmptyDirVolume>()
            where IsWritable(volume, pod.Template) && !IsTmpfs(volume, pod.Template)
            select (placement.Identity.Uid, Request: new FilesQuestion(new(placement.Run, pod.Template.RuntimeClass), volume.Name));
        JsonArray volumes = [];
        foreach (var (uid, request) in candidates)
            if (!access.HasPodAccess || await access.Pods.HasFilesAsync(node, request, cancel))
                volumes.Add((JsonNode)new JsonObject { ["podUid"] = uid, ["name"] = request.Volume });
        return new ApiAnswer(200, new JsonObject { ["volumes"] = volumes });
    }

    /// <summary>Each restart empties it, so no program keeps data there.</summary>
    static bool IsTmpfs(Volume volume, PodTemplate pod) => VolumeOwner.Find(pod.Annotations, VolumeOwner.TmpfsKey, volume.Name) is not null;

    /// <summary>Any other has only a copy of files that the next pod gets too.</summary>
    static bool IsWritable(Volume volume, PodTemplate pod) =>
        pod.AllContainers.Any(container => container.Mounts.Any(mount => mount.Volume == volume.Name && !mount.ReadOnly));
}
