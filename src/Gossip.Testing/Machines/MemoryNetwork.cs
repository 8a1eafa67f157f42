using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Testing.Machines;

/// <summary>Delivers datagrams and frames in order and in no time, unless a partition is in the way.</summary>
sealed class MemoryNetwork(Action onSend)
{
    /// <summary>How long a connection through a partition takes to fail.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    readonly ConcurrentQueue<(Port From, NodeAddress To, byte[] Payload, bool IsFrame)> inFlight = [];
    readonly ConcurrentDictionary<NodeAddress, Port> listening = [];
    readonly ConcurrentDictionary<NodeAddress, int> sides = [];
    readonly ConcurrentDictionary<(NodeAddress From, NodeAddress To), bool> blocked = [];
    int lastSide;

    public Port Open(NodeAddress address, TimeProvider time, Func<bool> isFrozen) => new(this, address, time, isFrozen);

    /// <summary>Null if nothing listens there.</summary>
    public MemoryLinks? LinksAt(NodeAddress address) => listening.GetValueOrDefault(address) is { Arrivals: not null } at ? at.Links : null;

    public void Partition(IEnumerable<NodeAddress> side)
    {
        var number = Interlocked.Increment(ref lastSide);
        foreach (var address in side) sides[address] = number;
    }

    /// <summary>Drops the packets of one direction.</summary>
    public void Block(NodeAddress from, NodeAddress to) => blocked[(from, to)] = true;

    public void Heal()
    {
        sides.Clear();
        blocked.Clear();
    }

    /// <summary>A connection needs both directions.</summary>
    public bool Connects(NodeAddress from, NodeAddress to) => Reaches(from, to) && Reaches(to, from);

    bool Reaches(NodeAddress from, NodeAddress to) =>
        sides.GetValueOrDefault(from) == sides.GetValueOrDefault(to) && !blocked.ContainsKey((from, to));

    /// <summary>False if nothing was in flight.</summary>
    public bool DeliverOne()
    {
        if (!inFlight.TryDequeue(out var packet)) return false;
        var (from, to, payload, isFrame) = packet;
        if (!(isFrame ? Connects(from.Address, to) : Reaches(from.Address, to)))
        {
            if (isFrame) from.FailLater(to);
        }
        else if (listening.GetValueOrDefault(to)?.Arrivals is not { } arrivals) from.Arrivals?.StreamFailed(to, StreamFailure.Refused);
        else if (isFrame) _ = arrivals.FrameArrivedAsync(from.Address, payload, CancellationToken.None).AsTask();
        else arrivals.DatagramArrived(from.Address, payload);
        return true;
    }

    void Send(Port from, NodeAddress to, ReadOnlySpan<byte> payload, bool isFrame)
    {
        if (from.Arrivals is null) return;
        inFlight.Enqueue((from, to, payload.ToArray(), isFrame));
        onSend();
    }

    /// <summary>The kernel closes the connections of a process that ends.</summary>
    void CloseWatches(Port closed)
    {
        foreach (var peer in listening.Values.Where(peer => Connects(closed.Address, peer.Address) && peer.Watches(closed)))
            peer.Arrivals?.StreamFailed(closed.Address, StreamFailure.ClosedAndRefused);
    }

    /// <summary>The port of one process. It is never opened again once it is closed.</summary>
    public sealed class Port(MemoryNetwork network, NodeAddress address, TimeProvider time, Func<bool> isFrozen) : ITransport
    {
        readonly ConcurrentDictionary<NodeAddress, bool> watched = [];
        volatile IArrivals? arrivals;
        volatile bool isClosed;

        public NodeAddress Address => address;
        public IArrivals? Arrivals => isClosed ? null : arrivals;
        public MemoryLinks Links { get; } = new(network, address, time, isFrozen);

        public void Start(IArrivals into)
        {
            arrivals = into;
            if (!isClosed) network.listening[address] = this;
        }

        public void Send(NodeAddress to, ReadOnlySpan<byte> datagram) => network.Send(this, to, datagram, isFrame: false);
        public void SendFrame(NodeAddress to, ReadOnlySpan<byte> frame) => network.Send(this, to, frame, isFrame: true);
        public void Watch(NodeAddress peer, bool isWatched) => watched[peer] = isWatched;

        public bool Watches(Port peer) => watched.GetValueOrDefault(peer.Address);

        public void Close()
        {
            if (isClosed) return;
            isClosed = true;
            network.CloseWatches(this);
            Links.Close();
        }

        public void FailLater(NodeAddress to) =>
            time.CreateTimer(_ => Arrivals?.StreamFailed(to, StreamFailure.Unreachable), null, ConnectTimeout, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            isClosed = true; // A node that stops tells its watchers that its process lives on.
            Links.Close();
            return ValueTask.CompletedTask;
        }
    }
}
