using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.View;

/// <summary>The endpoints of a view, by their Service. Immutable.</summary>
sealed class EndpointIndex
{
    public static readonly EndpointIndex Empty = new(new((one, other) => one.Service.CompareTo(other.Service)));

    ImmutableArray<EndpointsView> flat;

    EndpointIndex(SortedChunks<EndpointsView> all) => All = all;

    /// <summary>In order of namespace and name.</summary>
    public SortedChunks<EndpointsView> All { get; }

    public static EndpointIndex Of(ImmutableArray<EndpointsView> endpoints) => endpoints.IsDefault ? Empty : Empty.With([], endpoints);

    public ImmutableArray<EndpointsView> ToArray() => flat.IsDefault ? flat = [.. All] : flat;

    public EndpointIndex With(IReadOnlyCollection<EndpointsView> removed, IReadOnlyCollection<EndpointsView> added) =>
        removed.Count + added.Count == 0 ? this : new(All.With(removed, added));

    public EndpointsView? Find(ObjectName service) => All.Find(service, static (one, name) => one.Service.CompareTo(name));
}
