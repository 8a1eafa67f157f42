using System.Buffers;
using System.Collections.Concurrent;
using System.Threading.Channels;
using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node.Loop;

/// <summary>
/// The inputs that wait for a node's loop. Probes and the locks of writes have a queue of their own, so that an acknowledgement never
/// waits behind thousands of rows, or behind its own timeout.
/// Other inputs and urgent frames pass a backlog of frames in turns, so that leases and calls go on during a bulk transfer.
/// Any thread may add; only the loop takes.
/// </summary>
sealed class ArrivalQueue(TimeProvider time)
{
    /// <summary>About 130 bytes each, and grown only as far as needed: 1 MB when a node is drowned.</summary>
    const int MaxWaiting = 8192;

    /// <summary>Beyond this datagrams are dropped: the rest is kept for what must not be lost.</summary>
    const int MaxWaitingForDatagrams = MaxWaiting * 3 / 4;

    /// <summary>A node gets a few probes a second, so this lasts for the longest turn.</summary>
    const int MaxProbes = 1024;

    /// <summary>After so many bytes of frames, the other inputs that wait go first. A write waits for seven such rounds in turn.</summary>
    const int FrameBytesPerRound = 8 << 10;

    readonly ConcurrentQueue<Arrival> probes = [];
    readonly Channel<Arrival> others = Channel.CreateBounded<Arrival>(
        new BoundedChannelOptions(MaxWaiting) { SingleReader = true, AllowSynchronousContinuations = false });

    /// <summary>The frames that other inputs have passed, in their order.</summary>
    readonly ConcurrentQueue<Arrival> passed = [];

    int frameBytes, passing;

    public int Count => probes.Count + passed.Count + others.Reader.Count;

    public int ProbeCount => probes.Count;

    public bool TryTakeProbe(out Arrival probe) => probes.TryDequeue(out probe);

    public bool TryTake(out Arrival arrival)
    {
        while (passing > 0 && others.Reader.TryRead(out arrival))
        {
            passing--;
            if (MayPass(arrival)) return true;
            passed.Enqueue(arrival);
        }
        if (!passed.TryDequeue(out arrival) && !others.Reader.TryRead(out arrival)) return false;
        if (IsFrame(arrival)) frameBytes += arrival.Input.Bytes.Length;
        if (frameBytes < FrameBytesPerRound) return true;
        frameBytes = 0;
        passing = Math.Min(others.Reader.Count, MaxWaiting - passed.Count);
        return true;
    }

    /// <summary>Adds an input that must not be lost. It never blocks: the input waits for room in the channel.</summary>
    public void Add(in Arrival arrival)
    {
        // A write that has to wait keeps its place before later ones. It fails only when the node has stopped.
        if (!others.Writer.TryWrite(Stamped(arrival)))
            _ = AddAsync(arrival, default).AsTask().ContinueWith(static lost => lost.Exception, TaskScheduler.Default);
    }

    /// <summary>Waits for room.</summary>
    /// <exception cref="ChannelClosedException">The node has stopped.</exception>
    public ValueTask AddAsync(in Arrival arrival, CancellationToken cancel) => others.Writer.WriteAsync(Stamped(arrival), cancel);

    /// <summary>Copies the payload. False if there is no room, and the datagram is dropped.</summary>
    public bool TryAddDatagram(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        // Writes may fill only half of the probes' queue.
        var isProbe = ProbeDatagrams.IsUrgent(payload) || (UrgentFrames.IsOfWrite(payload) && probes.Count < MaxProbes / 2);
        if (isProbe ? probes.Count >= MaxProbes : others.Reader.Count >= MaxWaitingForDatagrams) return false;
        var rented = ArrayPool<byte>.Shared.Rent(payload.Length);
        payload.CopyTo(rented);
        var arrival = Stamped(new Arrival(ArrivalKind.Input, NodeInput.DatagramArrived(from, rented.AsMemory(0, payload.Length)), rented));
        if (isProbe) probes.Enqueue(arrival);
        else if (!others.Writer.TryWrite(arrival))
        {
            ArrayPool<byte>.Shared.Return(rented);
            return false;
        }
        return true;
    }

    public void Close() => others.Writer.TryComplete();

    static bool MayPass(in Arrival arrival) =>
        IsFrame(arrival) ? UrgentFrames.IsUrgent(arrival.Input.Bytes) : arrival.Kind != ArrivalKind.Stop;

    static bool IsFrame(in Arrival arrival) => arrival is { Kind: ArrivalKind.Input, Input.Kind: NodeInputKind.FrameArrived };

    Arrival Stamped(in Arrival arrival) => arrival with { At = Clocks.ReadMonotonic(time) };
}
