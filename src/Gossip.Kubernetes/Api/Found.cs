using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Watching;

namespace Gossip.Kubernetes.Api;

/// <summary>One object as a client gets it, and as a write of it is judged by: of a strong kind what most voters say, else what this node
/// shows.</summary>
/// <param name="Cluster">Everything else, as this node shows it.</param>
/// <param name="Held">Its own object; null for what is shown without one.</param>
/// <param name="TakesSettings">It can be written although nothing is stored under its name yet, as a node can.</param>
sealed record Found(ClusterIndex Cluster, Shown Shown, ObjectView? Held, bool TakesSettings = false)
{
    /// <summary>The name under which its labels and annotations are kept, if it has no object and they can be written.</summary>
    public ObjectName? StoredApart { get; init; }

    /// <summary>Its own object, or else the one with its labels and annotations.</summary>
    public ObjectView? Stored => StoredApart is { } name ? Cluster.Find(name) : Held;

    /// <summary>Whether a precondition holds. The version may be from any node, and from a list.</summary>
    public bool IsAt(string version) => version == Shown.Version
        || ((Held is not null || TakesSettings || StoredApart is not null) && ObjectVersions.Parse(version) is { } read
            && ObjectVersions.IsOf(read, Shown.Name, Stored));
}
