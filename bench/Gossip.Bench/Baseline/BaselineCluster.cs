using Gossip.Core.Primitives;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Time;

namespace Gossip.Bench.Baseline;

/// <summary>
/// A cluster of memberlist or plain SWIM nodes on the simulator's clock and network: what Gossip's membership and replication are
/// compared with. Everything follows from the seed. A node has one life.
/// </summary>
sealed class BaselineCluster
{
    readonly EventQueue queue = new();

    public BaselineCluster(int nodes, ulong seed, BaselineOptions options)
    {
        var random = new RandomStream(StableHash.Mix(seed));
        Network = new SimNetwork(nodes, random.For("network"), queue, new BufferPool(), new Sometimes());
        var hosts = new BaselineHost[nodes];
        for (var i = 0; i < nodes; i++) hosts[i] = new BaselineHost(i, hosts, queue, Network, new RandomStream(random.Next()));
        Nodes = [.. hosts.Select(host => new BaselineNode(host, options))];
    }

    public SimNetwork Network { get; }
    public BaselineNode[] Nodes { get; }
    public TimeSpan Elapsed => new(queue.Now);

    /// <summary>Nodes start a millisecond apart, as in <see cref="Cluster"/>, and join through the first.</summary>
    public BaselineCluster JoinThroughOneSeed()
    {
        foreach (var node in Nodes) After(TimeSpan.FromMilliseconds(node.Host.Index), () => node.Join(0));
        return this;
    }

    /// <summary>All nodes start now and know each other.</summary>
    public BaselineCluster StartAcquainted()
    {
        foreach (var node in Nodes) node.StartAcquainted();
        return this;
    }

    /// <summary>The process is killed; its machine refuses connections.</summary>
    public void Kill(int node) => Nodes[node].Host.IsUp = false;

    public void LosePower(int node) => Nodes[node].Host.IsUp = Nodes[node].Host.HasPower = false;

    public void Pause(int node) => Nodes[node].Host.IsPaused = true;

    /// <summary>Ends a pause, or a <see cref="SimNetwork.Hold"/>.</summary>
    public void Resume(int node) => Nodes[node].Host.Resume();

    /// <summary>Cuts those machines off from all others, both ways.</summary>
    public void Cut(Range side)
    {
        var (first, count) = side.GetOffsetAndLength(Nodes.Length);
        for (var inside = first; inside < first + count; inside++)
            for (var outside = 0; outside < Nodes.Length; outside++)
            {
                if (outside >= first && outside < first + count) continue;
                Network.Block(inside, outside, true);
                Network.Block(outside, inside, true);
            }
    }

    /// <summary>The node runs, sees every running node as alive, and sees no other as alive or suspect.</summary>
    public bool Agrees(BaselineNode node) => node.Host.IsUp && node.Members.AliveCount == node.Members.LiveCount
        && Nodes.All(other => other.Host.IsUp == (node.Members.StateOf(other.Host.Index) == BaselineKind.Alive));

    public bool AllAgree()
    {
        var up = Nodes.Where(node => node.Host.IsUp).ToList();
        return up.Count > 0 && up.All(node => node.Members.AliveCount == up.Count) && up.All(Agrees);
    }

    public void After(TimeSpan after, Action what) =>
        queue.Add(queue.Now + after.Ticks, new SimEvent { Kind = SimEventKind.Script, Payload = what });

    public void RunFor(TimeSpan time)
    {
        var until = queue.Now + time.Ticks;
        while (queue.NextAt <= until) Deliver(queue.Take());
        queue.SkipTo(until);
    }

    /// <summary>Runs until it holds, looking every <paramref name="every"/>; false when it did not within the time.</summary>
    public bool RunUntil(Func<bool> holds, TimeSpan within, TimeSpan every)
    {
        for (var until = Elapsed + within; !holds(); RunFor(every))
            if (Elapsed >= until) return false;
        return true;
    }

    void Deliver(in SimEvent what)
    {
        var node = Nodes[what.Node];
        if (what.Kind == SimEventKind.Script) ((Action)what.Payload!)();
        else if (!node.Host.IsUp) return; // memberlist draws no conclusion from a refused port
        else if (node.Host.IsPaused) node.Host.Stash(what);
        else if (what.Kind == SimEventKind.Timer) ((Action)what.Payload!)();
        else if (what.Kind == SimEventKind.Datagram) node.OnDatagram((BaselineMessage[])what.Payload!, Network.HolderOf(what.Peer));
        else if (what.Kind == SimEventKind.Frame) node.OnFrame(what.Payload!, Network.HolderOf(what.Peer));
        else node.OnStreamFailed(Network.HolderOf(what.Peer));
    }
}
