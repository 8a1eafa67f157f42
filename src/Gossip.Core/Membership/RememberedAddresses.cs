using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>Where a node was when it was last believed alive.</summary>
readonly record struct RememberedAddress(NodeId Node, NodeAddress Address);

/// <summary>
/// The addresses of the dead, kept without limit of time: two sides of a partition that buried each other find
/// together again because each keeps trying the other's addresses. Newest last; one for each node.
/// </summary>
sealed class RememberedAddresses
{
    public const int Most = 4096;

    readonly List<RememberedAddress> addresses = [];

    public int Count => addresses.Count;
    public RememberedAddress this[int index] => addresses[index];

    public void Add(RememberedAddress address)
    {
        Remove(address.Node);
        if (addresses.Count == Most) addresses.RemoveAt(0);
        addresses.Add(address);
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
