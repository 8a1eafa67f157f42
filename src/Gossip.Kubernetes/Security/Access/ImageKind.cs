using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>
/// The resource by which roles name the registry's repositories. It is in discovery because <c>kubectl auth can-i</c> and
/// <c>kubectl create role</c> look it up there. It has no verbs, so that no client tries to list it.
/// </summary>
sealed class ImageKind : ServedKind
{
    public static ImageKind Instance { get; } = new()
    {
        Kind = "Image",
        Singular = "image",
        Plural = "images",
        Group = "gossip.dev",
        Namespaced = true,
        Model = typeof(object),
    };

    public override IReadOnlyList<string> Verbs => [];

    public override IReadOnlyList<Column> Columns => [];
}
