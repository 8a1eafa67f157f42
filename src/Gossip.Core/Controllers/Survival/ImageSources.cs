using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>Whether another node could get a pod's images. Registries outside the cluster are taken to work.</summary>
static class ImageSources
{
    /// <param name="canServe">Takes the name of a node that holds a pushed image.</param>
    public static IEnumerable<string> WhyUnavailable(PodView pod, ClusterView view, Func<string, bool> canServe)
    {
        var template = pod.Template;
        if (!RuntimeNames.RunsImages(template.RuntimeClass)) return [];

        // A claim is filled only once, but each pod fills its own emptyDir.
        var files = ContainerAnnotations.Seeds(template.Annotations)
            .Where(seed => template.Volumes.Any(volume => volume is EmptyDirVolume && volume.Name == seed.Volume))
            .Select(seed => Check(seed.Image, PullPolicy.IfNotPresent));
        return template.InitContainers.Concat(template.Containers).Select(container => Check(container.Image, container.PullPolicy))
            .Concat(files).OfType<string>();

        string? Check(string image, PullPolicy policy)
        {
            if (!ImageName.TryRead(image, out var name)) return null;
            var shown = image.Split('@')[0];
            if (name.Registry != ImageName.ClusterRegistry)
                return policy == PullPolicy.Never ? $"the image {shown} is never pulled, and other nodes may lack it: push it" : null;
            var digest = name.Digest.Length > 0 ? name.Digest
                : ImagePin.Read(view.ObjectIndex.Find(ImagePin.NameOf(pod.Id, image)))?.Digest ?? DigestOfTag(name, view);
            var holders = HoldersOf(name.Repository, digest, view);
            return holders.Any(canServe) ? null : $"no other running node has a copy of the image {shown}: see 'gossip image list'";
        }
    }

    static string? DigestOfTag(ImageName name, ClusterView view)
    {
        var tag = view.ObjectIndex.Find(ImageKinds.NameOf(ImageKinds.Tag, $"{name.Repository}:{(name.Tag is "" ? "latest" : name.Tag)}"));
        return JsonTexts.Text(JsonTexts.TryParse(tag?[ImageKinds.ContentField] ?? default) ?? default, "digest");
    }

    static List<string> HoldersOf(string repository, string? digest, ClusterView view) =>
    [
        .. from manifest in view.ObjectIndex.Named(ImageKinds.NameOf(ImageKinds.Manifest, $"{repository}@{digest}"))
           from cell in manifest.Fields
           where cell.Path.StartsWith(ImageKinds.HolderPrefix, StringComparison.Ordinal)
           select cell.Path[ImageKinds.HolderPrefix.Length..],
    ];
}
