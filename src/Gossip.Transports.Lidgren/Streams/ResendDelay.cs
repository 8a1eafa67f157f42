using Lidgren.Network;

namespace Gossip.Transports.Lidgren.Streams;

/// <summary>
/// Lidgren resends every packet that is unacknowledged after about two pings, and never backs off. If a slow link or a busy machine takes
/// longer for a whole window, the copies crowd out new packets. So the delay grows with the packets in flight, unless one is missing.
/// </summary>
sealed class ResendDelay(NetConnection connection)
{
    /// <summary>A full packet at 1 Mbit/s, the slowest rate at which the largest frame arrives in time.</summary>
    const double SecondsPerPacket = 0.01;

    object? channel;

    /// <summary>Called on the engine's thread before each heartbeat.</summary>
    public void Update()
    {
        connection.GetSendQueueInfo(NetDeliveryMethod.ReliableOrdered, 0, out var window, out var free);
        if (free == window) return;
        channel ??= LidgrenInternals.ReliableChannelOf(connection);
        var hasGap = !LidgrenInternals.EarlyAcks(channel).IsEmpty();
        var packetsAhead = hasGap ? 0 : window - Math.Max(free, 0) - 1;
        LidgrenInternals.ResendSeconds(channel) = LidgrenInternals.GetResendDelay(connection) + packetsAhead * SecondsPerPacket;
    }
}
