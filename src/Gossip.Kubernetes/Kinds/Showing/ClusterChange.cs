using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The difference between two views. Reading it costs what changed, because views share the rest.</summary>
sealed record ClusterChange(ClusterIndex Before, ClusterIndex After)
{
    /// <summary>The earlier and the later state of each object that changed.</summary>
    public IEnumerable<ObjectView> Objects(string kind) =>
        Both(After.View.ObjectIndex.Since(Before.View.ObjectIndex)).Where(held => held.Name.Kind == kind);

    public IEnumerable<ObjectName> Names(string kind) => Objects(kind).Select(held => held.Name);

    /// <summary>The earlier and the later state of each pod that changed.</summary>
    public IEnumerable<PodView> Pods => Both(After.View.PodIndex.All.Since(Before.View.PodIndex.All));

    /// <summary>The Services that changed, or whose endpoints did.</summary>
    public IEnumerable<ObjectName> Services => Both(After.View.EndpointIndex.All.Since(Before.View.EndpointIndex.All))
        .Select(endpoints => endpoints.Service).Union(Names(ServiceKind.Instance.Kind));

    /// <summary>A node came or went, or changed in more than its free capacity.</summary>
    public bool MovesNodes => !Before.View.Nodes.Select(Identity).SequenceEqual(After.View.Nodes.Select(Identity));

    public bool ChangesCapacity =>
        !Before.View.Nodes.Select(node => node.Member.Capacity).SequenceEqual(After.View.Nodes.Select(node => node.Member.Capacity));

    public bool RotatesKeys => !ReferenceEquals(Before.Credentials, After.Credentials);

    public bool Touches(params string[] kinds) => kinds.Any(kind => Objects(kind).Any());

    static (object, object, object) Identity(NodeView node) => (node.Member.Card, node.Member.State, node.Member.Incarnation);

    static IEnumerable<T> Both<T>(IEnumerable<(T? Before, T? After)> changes)
        where T : class
    {
        foreach (var (before, after) in changes)
        {
            if (before is not null) yield return before;
            if (after is not null) yield return after;
        }
    }
}
