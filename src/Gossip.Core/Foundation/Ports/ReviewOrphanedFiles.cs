using System.Collections.Immutable;

namespace Gossip.Core.Ports;

/// <summary>
/// Which files of deleted claims may be removed? Answered by <see cref="Reclaimable"/>. The others are listed as released volumes.
/// </summary>
/// <param name="Present">All volumes in the node's data directory, each as <c>NAMESPACE/DIRECTORY</c>.</param>
/// <param name="Orphaned">The response to <see cref="FindReclaimable"/>.</param>
sealed record ReviewOrphanedFiles(ImmutableArray<string> Present, ImmutableArray<string> Orphaned) : Request
{
    /// <summary>In bytes, by path. Only images have one: measuring a directory would read all of it.</summary>
    public ImmutableSortedDictionary<string, long> Sizes { get; init; } = ImmutableSortedDictionary<string, long>.Empty;
}
