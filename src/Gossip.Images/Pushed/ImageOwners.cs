using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Images.Pushed;

/// <summary>
/// The repository <c>shop/web</c> is private if <c>shop</c> is a namespace. A record of that outlives the namespace, so that deleting it
/// does not open its images to all pods.
/// </summary>
static class ImageOwners
{
    /// <summary>The only namespace whose pods may run the repository's images; null if all may.</summary>
    public static string? Of(string repository, ObjectIndex objects) =>
        PrefixOf(repository) is { } owner && (IsNamespace(owner, objects) || objects.Find(RecordOf(owner)) is not null)
            ? owner
            : null;

    /// <summary>The record that the repository needs and does not have yet; null if there is none.</summary>
    public static ObjectName? MissingRecord(string repository, ObjectIndex objects) =>
        PrefixOf(repository) is { } owner && IsNamespace(owner, objects) && objects.Find(RecordOf(owner)) is null ? RecordOf(owner) : null;

    public static string? PrefixOf(string repository) => repository.Split('/', 2) is [var owner and not "default", _] ? owner : null;

    static bool IsNamespace(string name, ObjectIndex objects) => objects.Find(new ObjectName(NamespaceKind.Kind, "", name)) is not null;

    static ObjectName RecordOf(string owner) => new(ImageKinds.Owner, "", owner);
}
