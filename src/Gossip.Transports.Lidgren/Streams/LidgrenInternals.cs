using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using Lidgren.Network;

namespace Gossip.Transports.Lidgren.Streams;

/// <summary>
/// Runs a <see cref="NetPeer"/> of version 1.0.2 without its own thread. <see cref="NetPeer.Start"/> is of no use here: it fails on a
/// machine with only loopback, and its thread wakes every millisecond even when there is no connection.
/// </summary>
static class LidgrenInternals
{
    const string ReliableChannel = "Lidgren.Network.NetReliableSenderChannel, Lidgren.Network";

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
            catch (Exception failure) when (failure is NullReferenceException or ArgumentException && peer.Socket is { IsBound: true })
            {
                // There is no MAC address, or an interface came or went while it looked for one.
                // Only the last step failed, which derives an identifier that we do not use.
                Status(peer) = NetPeerStatus.Running;
            }
        }
    }

    /// <summary>Sends what is due, then receives what has arrived or arrives within a millisecond.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void Heartbeat(NetPeer peer);

    /// <summary>It exists once a message was sent. An accessor cannot return a field whose type is internal.</summary>
    public static object ReliableChannelOf(NetConnection connection)
    {
        var channels = typeof(NetConnection).GetField("m_sendChannels", BindingFlags.Instance | BindingFlags.NonPublic)!;
        return ((object[])channels.GetValue(connection)!)[(int)NetDeliveryMethod.ReliableOrdered - 1];
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern double GetResendDelay(NetConnection connection);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_resendDelay")]
    public static extern ref double ResendSeconds([UnsafeAccessorType(ReliableChannel)] object channel);

    /// <summary>The packets that were acknowledged before an earlier one.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_receivedAcks")]
    public static extern ref NetBitVector EarlyAcks([UnsafeAccessorType(ReliableChannel)] object channel);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    static extern void InitializeNetwork(NetPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_status")]
    static extern ref NetPeerStatus Status(NetPeer peer);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_broadcastAddress")]
    static extern ref IPAddress? BroadcastAddress([UnsafeAccessorType("Lidgren.Network.NetUtility, Lidgren.Network")] object? type);
}
