using Gossip.Core.Templates;
using Gossip.Images.Pushed;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Registry;

/// <summary>The names of repositories and tags, and how roles see them.</summary>
static class Repositories
{
    public const string Pull = "get", Push = "create", Delete = "delete";

    /// <summary>The name must fit in a pod's <c>image</c>.</summary>
    public static bool IsName(string text) =>
        ImageName.TryRead($"{PushedImages.Registry}/{text}", out var name) && name.Repository == text;

    public static bool IsTag(string text) => ImageName.TryRead($"image:{text}", out var name) && name.Tag == text;

    /// <summary><c>shop/web</c> is the image <c>web</c> in the namespace <c>shop</c>, and <c>web</c> is in the default namespace.</summary>
    public static Permission PermissionTo(string verb, string repository)
    {
        var (@namespace, name) = repository.Split('/', 2) is [var first, var rest]
            ? (first, rest)
            : (ManifestValidator.DefaultNamespace, repository);
        // The role view may pull images, and must not read a volume's files that way.
        if (verb == Pull && SeedImages.NamespaceOf(repository) is not null) verb = Push;
        return new Permission(verb, ImageKind.Instance.Group, ImageKind.Instance.Plural, @namespace, name);
    }

    public static bool MayPull(this Permissions permissions, string repository) => permissions.Allow(PermissionTo(Pull, repository));
}
