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
            if (address != node.Address || !world.Network.Reaches(watcher, node)) continue;
            world.Network.Fail(watcher, address, StreamFailure.ClosedAndRefused, 3 * world.Network.Latency());
        }
        watches.RemoveAll(watch => watch.Watcher == node);
    }

    /// <summary>A proxy in front of a running node ends, which had passed on even the source addresses and ports.</summary>
    public void Forge(SimNode node)
    {
        foreach (var (watcher, _) in watches.Where(watch => watch.Peer == node.Address)) CloseBothEnds(watcher, node);
    }

    void CloseBothEnds(SimNode watcher, SimNode peer)
    {
        var latency = world.Network.Latency();
        world.Network.Fail(peer, watcher.Address, StreamFailure.WatcherClosed, latency);
        world.Network.Fail(watcher, peer.Address, StreamFailure.ClosedAndRefused, 3 * latency);
    }
}
