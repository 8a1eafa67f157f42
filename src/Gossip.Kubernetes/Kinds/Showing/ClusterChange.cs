using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The difference between two views. Reading it costs what changed, because views share the rest.</summary>
sealed record ClusterChange(ClusterIndex Before, ClusterIndex After)
{
    /// <summary>The earlier and the later state of each object that changed.</summary>
    public IEnumerable<ObjectView> AllObjects => After.View.ObjectIndex.All.ChangedSince(Before.View.ObjectIndex.All);

    public IEnumerable<ObjectView> Objects(string kind) => AllObjects.Where(held => held.Name.Kind == kind);

    public IEnumerable<ObjectName> Names(string kind) => Objects(kind).Select(held => held.Name);

    /// <summary>The earlier and the later state of each pod that changed.</summary>
    public IEnumerable<PodView> Pods => After.View.PodIndex.All.ChangedSince(Before.View.PodIndex.All);

    /// <summary>The Services that changed, or whose endpoints did.</summary>
    public IEnumerable<ObjectName> Services => After.View.EndpointIndex.All.ChangedSince(Before.View.EndpointIndex.All)
        .Select(endpoints => endpoints.Service).Union(Names(ServiceKind.Instance.Kind));

    /// <summary>A node came or went, or changed in more than its free capacity.</summary>
    public bool MovesNodes => !Before.View.Nodes.Select(Identity).SequenceEqual(After.View.Nodes.Select(Identity));

    public bool ChangesCapacity =>
        !Before.View.Nodes.Select(node => node.Member.Capacity).SequenceEqual(After.View.Nodes.Select(node => node.Member.Capacity));

    public bool RotatesKeys => !ReferenceEquals(Before.Credentials, After.Credentials);

    public bool Touches(params string[] kinds) => kinds.Any(kind => Objects(kind).Any());

    static (object, object, object, object) Identity(NodeView node) =>
        (node.Member.Card, node.Member.State, node.Member.Incarnation, node.Member.HasPods);
}
