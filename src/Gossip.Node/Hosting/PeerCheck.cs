using Gossip.Core.Primitives;

namespace Gossip.Node;

/// <summary>Starts a node's transport, and asks its peers whether it may start.</summary>
static class PeerCheck
{
    /// <param name="cluster">The node's cluster id; 0 for none.</param>
    /// <returns>Whether a node of its cluster has responded.</returns>
    /// <exception cref="GossipStartException">Its name is taken, or its cluster is too old.</exception>
    public static async Task<bool> RunAsync(
        RunningNode node, IEnumerable<NodeAddress> peers, ulong cluster, TimeProvider time, CancellationToken cancel)
    {
        var lists = new PeerListCheck(node.Loop, node.Transport, time);
        var names = new NameCheck(lists, node.Transport, node.Name, time);
        node.Transport.Start(names);
        if (await names.FindHolderAsync(peers, cancel).ConfigureAwait(false) is { } holder)
            throw new GossipStartException(nameof(GossipOptions.Name),
                $"a node named '{node.Name}' is already running at {holder}; set another Name, or stop that node first");
        if (await lists.WhyRejectedAsync(names.Peers, cluster, cancel).ConfigureAwait(false) is { } reason)
            throw new GossipStartException(nameof(GossipOptions.Seeds), reason);
        return names.HasReachedPeer;
    }
}
