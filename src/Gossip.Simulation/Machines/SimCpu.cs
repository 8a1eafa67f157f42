using Gossip.Core.Membership;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Machines;

/// <summary>
/// The time that a node's turns take. What arrives meanwhile waits, and is taken in the order of the real loop: probes, the timers that
/// are due, then a batch of other inputs. A turn's effects happen at its start, and the node is busy afterwards.
/// </summary>
internal sealed class SimCpu(SimNode node)
{
    /// <summary>About what the native build takes.</summary>
    const long TurnTicks = 20 * TimeSpan.TicksPerMicrosecond, RowTicks = 20 * TimeSpan.TicksPerMicrosecond, BytesPerTick = 20;

    /// <summary>As in the real loop.</summary>
    const int InputsBetweenTimers = 256, MaxWaitingForDatagrams = 6144;

    readonly Queue<SimEvent> probes = [], timers = [], others = [];
    long turnBegan, busyUntil;
    int timersLeft, othersLeft;

    /// <summary>How many times longer everything takes.</summary>
    public double Slowdown { get; set; } = 1;

    /// <summary>Its timers and responses may be late by more than a checker's slack.</summary>
    public bool IsStarved => Slowdown > 1 || busyUntil - Now > TimeSpan.TicksPerSecond / 10;

    /// <summary>How long the input of the current turn has waited.</summary>
    public TimeSpan Waited { get; set; }

    public int WaitingProbes => probes.Count;

    int Waiting => probes.Count + timers.Count + others.Count;

    long Now => node.World.Queue.Now;

    public void ChargeTurn(int bytes)
    {
        if (busyUntil <= Now) turnBegan = busyUntil = Now;
        Charge(TurnTicks + (bytes / BytesPerTick));
    }

    public void ChargeRow() => Charge(RowTicks);

    /// <summary>Keeps the event for later if the node is busy. False if it can be handled now.</summary>
    public bool TryDefer(SimEvent what)
    {
        if (Waiting == 0 && busyUntil <= Now) return false;
        if (Waiting == 0) WakeWhenFree();
        if (what.Kind == SimEventKind.Timer)
        {
            timers.Enqueue(what);
            return true;
        }
        what.Since = Now;
        if (what.Kind == SimEventKind.Datagram) DeferDatagram(what);
        else others.Enqueue(what);
        return true;
    }

    /// <summary>Takes the next input when <see cref="SimEventKind.CpuFree"/> is due. False if a request has taken the CPU since.</summary>
    public bool TryTake(out SimEvent next)
    {
        next = default;
        if (Waiting == 0) return false;
        var isFree = busyUntil <= Now;
        if (isFree) next = NextQueue().Dequeue();
        if (Waiting > 0) WakeWhenFree();
        return isFree;
    }

    /// <summary>The process has ended.</summary>
    public void Clear()
    {
        while (Waiting > 0)
            if (NextQueue().Dequeue().Bytes is { } bytes) node.World.Buffers.Return(bytes);
        busyUntil = Now;
    }

    void Charge(long ticks) => busyUntil += (long)(ticks * Slowdown);

    void DeferDatagram(in SimEvent what)
    {
        var payload = what.Bytes.AsSpan(0, what.Length);
        var busyFor = new TimeSpan(busyUntil > Now ? Now - turnBegan : 0);
        if (ProbeDatagrams.EarlyAck(payload, node.Id, node.Machine!.Boot, busyFor) is { } ack)
        {
            node.World.Sometimes.Count("a ping is acked during a long turn");
            node.World.Network.Send(node, what.Peer, ack);
        }
        if (ProbeDatagrams.IsUrgent(payload)) probes.Enqueue(what);
        else if (others.Count < MaxWaitingForDatagrams) others.Enqueue(what);
        else node.World.Buffers.Return(what.Bytes!);
    }

    Queue<SimEvent> NextQueue()
    {
        if (probes.Count > 0) return probes;
        if (timersLeft == 0 && (othersLeft == 0 || others.Count == 0))
        {
            timersLeft = timers.Count;
            othersLeft = InputsBetweenTimers;
        }
        if (timersLeft > 0)
        {
            timersLeft--;
            return timers;
        }
        othersLeft--;
        return others;
    }

    void WakeWhenFree()
    {
        // The cost of a turn that is about to begin is not known yet, but it is at least this.
        var at = busyUntil > Now ? busyUntil : Now + TurnTicks;
        node.World.Queue.Add(at, new SimEvent { Kind = SimEventKind.CpuFree, Node = node.Index, Life = node.Life });
    }
}
