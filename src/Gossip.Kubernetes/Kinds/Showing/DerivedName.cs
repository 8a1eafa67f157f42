using Gossip.Core.Primitives;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>What is shown without an object of its own is named after its owner, with a suffix: <c>web-0a1b2c3d</c>.</summary>
static class DerivedName
{
    /// <summary>The name without its suffix; empty if it has none.</summary>
    public static string OwnerOf(ObjectName name) => name.Name[..Math.Max(0, name.Name.LastIndexOf('-'))];
}
