using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>One version of the <see cref="Roster"/>. Two with the same number are ordered by their hashes.</summary>
/// <param name="nodes">In any order.</param>
sealed class RosterVersion(ulong number, IEnumerable<NodeId> nodes)
{
    public static readonly RosterVersion None = new(0, []);

    public ulong Number => number;

    /// <summary>In order of id.</summary>
    public ImmutableArray<NodeId> Nodes { get; } = [.. new SortedSet<NodeId>(nodes)];

    public (ulong Number, ulong Hash) Rank => (number, Nodes.Aggregate(number, (hash, node) => StableHash.Mix(hash, node.Value)));

    public bool Has(NodeId node) => Nodes.BinarySearch(node) >= 0;

    public bool IsAfter(RosterVersion other) => Rank.CompareTo(other.Rank) > 0;
}
