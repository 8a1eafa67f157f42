using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Simulation.Machines;

/// <summary>The idle connections of <see cref="ITransport.Watch"/>.</summary>
internal sealed class SimWatches(World world)
{
    readonly List<(SimNode Watcher, NodeAddress Peer)> watches = [];

    public void Set(SimNode watcher, NodeAddress peer, bool isWatched)
    {
        watches.Remove((watcher, peer));
        if (isWatched) watches.Add((watcher, peer));
    }

    /// <summary>A machine that has power closes the connections of a process that ends.</summary>
    public void OnEnded(SimNode node)
    {
        foreach (var (watcher, address) in watches)
        {
            if (!node.HasPower || world.NodeAt(address) is not { } peer || !world.Network.Reaches(watcher, peer)) continue;
            if (peer == node || watcher == node) Reset(watcher, peer);
        }
        watches.RemoveAll(watch => watch.Watcher == node);
    }

    /// <summary>The proxy in front of a running node ends.</summary>
    public void Forge(SimNode node)
    {
        foreach (var (watcher, _) in watches.Where(watch => watch.Peer == node.Address)) Reset(watcher, node);
    }

    void Reset(SimNode watcher, SimNode peer)
    {
        var latency = world.Network.Latency();
        world.Network.Fail(peer, watcher.Address, StreamFailure.WatcherReset, latency);
        world.Network.Fail(watcher, peer.Address, StreamFailure.ResetAndRefused, 3 * latency);
    }
}
