using Gossip.Networking;

namespace Gossip;

/// <summary>Gives a host app's node a pod network.</summary>
public static class GossipNetworks
{
    /// <summary>
    /// Makes Services and their names reachable from this machine and its pods. It needs Linux, root, and the programs <c>nft</c> and
    /// <c>ip</c>. Without them, the node logs what is missing, and has no network.
    /// </summary>
    /// <param name="encrypted"><inheritdoc cref="MachineNetwork.OnThisMachine" path="/param[@name='encrypted']"/></param>
    public static GossipOptions UseMachineNetwork(this GossipOptions gossip, bool encrypted = false)
    {
        gossip.Network = MachineNetwork.OnThisMachine(encrypted);
        return gossip;
    }

    /// <summary>Serves Services on loopback addresses, which needs no root. On other systems than Linux, the node has no network.</summary>
    public static GossipOptions UseLoopbackNetwork(this GossipOptions gossip)
    {
        gossip.Network = LoopbackNetwork.OnThisMachine();
        return gossip;
    }
}
