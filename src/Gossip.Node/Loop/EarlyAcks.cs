using System.Diagnostics;
using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Loop;

/// <summary>Acks pings on the socket's thread while the loop is in a long turn, such as a large merge on a starved machine.</summary>
sealed class EarlyAcks(NodeMachine machine, ITransport transport)
{
    const long Idle = 0;

    long busySince = Idle;

    /// <summary>The loop begins something that it cannot interrupt to read probes.</summary>
    public void OnBusy() => Volatile.Write(ref busySince, Stopwatch.GetTimestamp());

    public void OnIdle() => Volatile.Write(ref busySince, Idle);

    public void OnDatagram(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        var since = Volatile.Read(ref busySince);
        if (since == Idle) return;
        if (ProbeDatagrams.EarlyAck(payload, machine.Members.Self, machine.Boot, Stopwatch.GetElapsedTime(since)) is { } ack)
            transport.Send(from, ack);
    }
}
