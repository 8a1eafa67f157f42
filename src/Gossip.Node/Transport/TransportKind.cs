using Gossip.Node.Sealing;

namespace Gossip.Node.Transport;

/// <summary>All nodes of a cluster must use the same transport. The values are sent in discovery beacons.</summary>
enum TransportKind : byte { Sockets = 1, Lidgren = 2 }

static class TransportKinds
{
    /// <summary>The largest packet header of a router: kind 1, node 4, and two IPv6 addresses of 19.</summary>
    public const int MaxHeader = 43;

    public const string MismatchRemedy = "use the same transport on every node: --transport, or UseLidgren() in a host app";

    public static TransportKind Other(this TransportKind kind) =>
        kind == TransportKind.Sockets ? TransportKind.Lidgren : TransportKind.Sockets;

    /// <summary>As <c>--transport</c> takes it.</summary>
    public static string Name(this TransportKind kind) => kind == TransportKind.Sockets ? "sockets" : "lidgren";

    /// <summary>The protocols that a firewall must allow on the gossip port.</summary>
    public static string Protocols(this TransportKind kind) => kind == TransportKind.Sockets ? "UDP and TCP" : "UDP";

    /// <summary>Each transport seals under its own label, so a node can recognize the other's datagrams and never misreads them.</summary>
    public static SealContext ForDatagrams(this TransportKind kind, string cluster) =>
        SealContext.ForDatagrams(kind == TransportKind.Sockets ? cluster : cluster + "\0lidgren");
}
