using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>Where a node was when it was last believed alive.</summary>
readonly record struct RememberedAddress(NodeId Node, NodeAddress Address);

/// <summary>
/// The addresses of the dead, kept until a majority retires them: two sides of a partition that buried each other find
/// together again because each keeps trying the other's addresses. Newest last; one for each node.
/// </summary>
sealed class RememberedAddresses
{
    public const int Most = 4096;

    /// <summary>Retired nodes that are still looked for, because one that returns may know no current member.</summary>
    const int MaxRetired = 8;

    readonly List<RememberedAddress> addresses = [];

    public int Count => addresses.Count;
    public RememberedAddress this[int index] => addresses[index];

    public void Add(RememberedAddress address)
    {
        Remove(address.Node);
        if (addresses.Count == Most) addresses.RemoveAt(0);
        addresses.Add(address);
    }

    /// <summary>Adds what a peer remembers, without displacing this node's own losses.</summary>
    public void AddOldest(IEnumerable<RememberedAddress> older) => addresses.InsertRange(0, older.TakeLast(Most - Count).ToArray());

    /// <summary>Keeps those that are needed, and the newest few of the others.</summary>
    public void Trim(Predicate<NodeId> isNeeded)
    {
        var retired = 0;
        for (var i = addresses.Count - 1; i >= 0; i--)
            if (!isNeeded(addresses[i].Node) && ++retired > MaxRetired) addresses.RemoveAt(i);
    }

    public bool Has(NodeId node) => IndexOf(node) >= 0;

    public void Remove(NodeId node)
    {
        var index = IndexOf(node);
        if (index >= 0) addresses.RemoveAt(index);
    }

    public RememberedAddress[] ToArray() => [.. addresses];

    int IndexOf(NodeId node)
    {
        for (var i = addresses.Count - 1; i >= 0; i--)
            if (addresses[i].Node == node) return i;
        return -1;
    }
}
