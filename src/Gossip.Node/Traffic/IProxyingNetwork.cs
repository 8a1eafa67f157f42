namespace Gossip.Node.Traffic;

/// <summary>A network that passes some connections through the node's own process.</summary>
interface IProxyingNetwork
{
    /// <summary>Called once, before the first plan.</summary>
    void Attach(ServiceTraffic traffic, PodAccess pods);
}
