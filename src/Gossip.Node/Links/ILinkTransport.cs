using Gossip.Core.Primitives;

namespace Gossip.Node.Links;

/// <summary>Makes the connections of links, on a real network or in a test cluster.</summary>
interface ILinkTransport
{
    /// <summary>Serves a connection that another host has opened, until it ends. Set before the transport starts.</summary>
    Func<ILinkConnection, Task>? LinkHandler { set; }

    /// <exception cref="IOException">The host cannot be reached.</exception>
    Task<ILinkConnection> OpenLinkAsync(NodeAddress to);
}
