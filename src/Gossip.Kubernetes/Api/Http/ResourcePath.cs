using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>What a path under /api or /apis speaks of.</summary>
/// <param name="Namespace">Empty for the whole cluster.</param>
/// <param name="Name">Empty for the collection.</param>
/// <param name="Subresource">Such as <c>log</c>; empty mostly.</param>
sealed record ResourcePath(ServedKind Kind, string Namespace, string Name, string Subresource)
{
    /// <summary>Null when it names nothing that is served.</summary>
    public static ResourcePath? Of(HttpContext context, KindSet kinds)
    {
        // It has the form of a collection in the namespace.
        if (context.Routed("plural") == "status" && context.Routed("group") + context.Routed("name") == ""
            && context.Routed("namespace") is { Length: > 0 } itself)
            return new ResourcePath(NamespaceKind.Instance, "", itself, "status");
        if (kinds.OfPlural(context.Routed("group"), context.Routed("version"), context.Routed("plural")) is not { } kind) return null;
        var (@namespace, name) = (context.Routed("namespace"), context.Routed("name"));
        var isMisplaced = kind.Namespaced ? @namespace.Length == 0 && name.Length > 0 : @namespace.Length > 0;
        return isMisplaced ? null : new ResourcePath(kind, @namespace, name, context.Routed("subresource"));
    }
}
