using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>Which addresses the cluster gives out, apart from its <see cref="ClusterRanges"/>.</summary>
static class AddressPlan
{
    /// <summary>The default range of Services.</summary>
    public static readonly Ipv4Range Services = ClusterRanges.Default.Services;

    /// <summary>The DNS server's address in the default range.</summary>
    public static readonly Ipv4 Resolver = ClusterRanges.Default.Resolver;

    /// <summary>
    /// A node has 512 pod addresses: the first half for pods that are processes, a quarter for each of two container engines. That is room
    /// for more than 110 pods on any of the three.
    /// </summary>
    public const int PodRangeBits = 23;

    /// <summary>Ports of the nodes that lead to services.</summary>
    public const int FirstNodePort = 30_000, NodePorts = 2_768;

    /// <summary>What the names of the cluster end in.</summary>
    public const string Domain = "cluster.local";
}
