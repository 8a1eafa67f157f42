using System.Net;
using System.Runtime.CompilerServices;
using Lidgren.Network;

namespace Gossip.Transports.Lidgren.Streams;

/// <summary>
/// Runs a <see cref="NetPeer"/> of version 1.0.2 without its own thread. <see cref="NetPeer.Start"/> is of no use here: it fails on a
/// machine with only loopback, and its thread wakes every millisecond even when there is no connection.
/// </summary>
static class LidgrenInternals
{
    static readonly Lock Starting = new(); // all peers share one SHA256 object

    /// <summary>Binds the peer's socket.</summary>
    public static void Open(NetPeer peer)
    {
        lock (Starting)
        {
            // While this is null, Lidgren lists the network devices for every packet that it sends.
            BroadcastAddress(null) ??= IPAddress.Broadcast;
            try
            {
                InitializeNetwork(peer);
            }
            catch (NullReferenceException) when (peer.Socket is { IsBound: true })
            {
                // There is no MAC address. Only the last step failed, which derives an identifier that we do not use.
                Status(peer) = NetPeerStatus.Running;
            }
        }
    }

    /// <summary>Sends what is due, then receives what has arrived or arrives within a millisecond.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void Heartbeat(NetPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    static extern void InitializeNetwork(NetPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_status")]
    static extern ref NetPeerStatus Status(NetPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_broadcastAddress")]
    static extern ref IPAddress? BroadcastAddress([UnsafeAccessorType("Lidgren.Network.NetUtility, Lidgren.Network")] object? type);
}
