using Gossip.Core.Primitives;
using Gossip.Simulation.Network;
using Gossip.Simulation.Time;

namespace Gossip.Bench.Baseline;

/// <summary>The machine under a baseline node: its timers, its sockets, and whether its process runs.</summary>
/// <param name="all">Every machine of the cluster, by index.</param>
sealed class BaselineHost(int index, BaselineHost[] all, EventQueue queue, SimNetwork network, RandomStream random) : ISimHost
{
    readonly List<SimEvent> stash = [];
    readonly List<Action> waiting = [];

    public int Index => index;
    public NodeAddress Address { get; } = SimNetwork.AddressOf(index);
    public bool HasPower { get; set; } = true;
    public bool IsUp { get; set; }
    public bool IsPaused { get; set; }
    public int Life => 1;

    public int ClusterSize => all.Length;
    public RandomStream Random => random;
    public TimeSpan Now => new(queue.Now);

    public void After(TimeSpan after, Action what) =>
        queue.Add(queue.Now + after.Ticks, new SimEvent { Kind = SimEventKind.Timer, Node = index, Payload = what });

    /// <summary>Runs a step that has just sent something, once the send has returned: in an anomaly, sends block their goroutine.</summary>
    public void AfterSend(Action what)
    {
        if (network.IsHeld(index)) waiting.Add(what);
        else what();
    }

    public void Send(int to, BaselineMessage[] packet, int bytes) => network.Send(this, all[to].Address, packet, bytes);

    public void SendFrame(int to, object frame, int bytes) => network.SendFrame(this, all[to], frame, bytes);

    public void Stash(in SimEvent late)
    {
        const int SocketHolds = 256; // as for Gossip's nodes
        if (late.Kind != SimEventKind.Datagram || stash.Count <= SocketHolds) stash.Add(late);
    }

    /// <summary>Ends a pause or an anomaly.</summary>
    public void Resume()
    {
        IsPaused = false;
        foreach (var late in stash) queue.Add(queue.Now, late);
        stash.Clear();
        network.Release(index);
        foreach (var step in waiting) After(TimeSpan.Zero, step);
        waiting.Clear();
    }
}
