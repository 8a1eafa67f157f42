using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Network;

/// <summary>
/// Carries bytes between machines with every fault that a real network has. Datagrams are lost, doubled and
/// overtaken. Frames of a stream arrive in order or fail, as TCP does: refused when the machine is up and the
/// process is not, unreachable when the machine or the way to it is gone.
/// </summary>
internal sealed class SimNetwork(int nodes, RandomStream random, EventQueue queue, BufferPool buffers, Sometimes sometimes)
{
    const uint FirstAddress = 0x0A00_0001;
    const int Nobody = -1;

    /// <summary>How long a connect waits for a machine that does not answer.</summary>
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    // By link, most of which carry no fault and no frame: a thousand nodes have a million links.
    readonly bool[] blocked = new bool[nodes * nodes];
    readonly HashSet<int> severed = [];
    readonly SortedDictionary<int, List<SimEvent>> stuckStreams = [];
    readonly Dictionary<int, double> extraLoss = [];
    readonly Dictionary<int, long> lastFrame = [];
    readonly Dictionary<int, List<(int From, SimEvent What)>> held = [];

    // By place: twice as many addresses as machines, so that who moves finds one, and may find one that was another's.
    readonly int[] holders = [.. Enumerable.Range(0, 2 * nodes).Select(place => place < nodes ? place : Nobody)];

    public LinkFaults Faults { get; set; } = LinkFaults.None;

    /// <summary>Loss also hits streams, whose frames then wait for TCP's retransmissions. Otherwise only datagrams are lost.</summary>
    public bool DelaysStreams { get; set; }

    /// <summary>What each machine's own link adds to the latency, each way.</summary>
    public TimeSpan[] Distance { get; } = new TimeSpan[nodes];

    /// <summary>Longer payloads to and from a machine are dropped silently. A stream is then stuck until the heal.</summary>
    public int?[] MaxPacket { get; } = new int?[nodes];

    /// <summary>A firewall drops connections to the machine. Its own pass.</summary>
    public bool[] AcceptsNoStreams { get; } = new bool[nodes];

    /// <summary>The bandwidth of each stream; null for no limit.</summary>
    public int? StreamBytesPerSecond { get; set; }

    /// <summary>What each machine has sent since the start, lost datagrams included.</summary>
    public Traffic[] Sent { get; } = new Traffic[nodes];

    public Traffic SentByAll => Sent.Aggregate(default(Traffic), (sum, one) => sum + one);

    /// <summary>Where a machine is at first.</summary>
    public static NodeAddress AddressOf(int node) => NodeAddress.V4(FirstAddress + (uint)node, 7946);

    /// <summary>The machine that has the address now, or a negative number.</summary>
    public int HolderOf(NodeAddress address) =>
        (uint)address.Low - FirstAddress is var place && place < (uint)holders.Length ? holders[place] : Nobody;

    /// <summary>Gives a machine an address that nobody has now; its old one is free.</summary>
    public NodeAddress Move(int node, RandomStream draws)
    {
        var before = Array.IndexOf(holders, node);
        var place = before;
        while (holders[place] != Nobody) place = draws.Below(holders.Length);
        (holders[before], holders[place]) = (Nobody, node);
        return AddressOf(place);
    }

    public void Block(int from, int to, bool isBlocked) => blocked[from * nodes + to] = isBlocked;
    public bool IsBlocked(int from, int to) => blocked[from * nodes + to] || severed.Contains(from * nodes + to);

    /// <summary>Blocks one direction until the heal, whatever other faults begin and end.</summary>
    public void Sever(int from, int to) => severed.Add(from * nodes + to);

    /// <summary>Frames in this direction are stuck until the heal.</summary>
    public void BlockStreams(int from, int to) => stuckStreams.TryAdd(from * nodes + to, []);

    public void Lose(int from, int to, double share) => extraLoss[from * nodes + to] = share;

    public void Heal()
    {
        Faults = LinkFaults.None;
        Array.Clear(blocked);
        extraLoss.Clear();
        severed.Clear();
        Array.Clear(Distance);
        Array.Clear(MaxPacket);
        Array.Clear(AcceptsNoStreams);
        foreach (var (link, frames) in stuckStreams)
            foreach (var frame in frames) Carry(link / nodes, lastFrame[link] = Math.Max(queue.Now, lastFrame[link]) + 1, frame);
        stuckStreams.Clear();
    }

    /// <summary>
    /// Lifeguard's anomaly: what the machine sends and what is sent to it waits until <see cref="Release"/>, while its timers run on.
    /// </summary>
    public void Hold(int node) => held.TryAdd(node, []);

    public bool IsHeld(int node) => held.ContainsKey(node);

    public void Release(int node)
    {
        if (!held.Remove(node, out var waiting)) return;
        foreach (var (from, what) in waiting) Carry(from, queue.Now + Faults.LatencyLeast.Ticks, what);
    }

    public void Send(ISimHost from, NodeAddress to, ReadOnlySpan<byte> datagram) => Send(from, to, datagram, null, datagram.Length);

    /// <summary>A datagram of a protocol that is modelled without its encoding: an object, and the length that it would have.</summary>
    public void Send(ISimHost from, NodeAddress to, object payload, int length) => Send(from, to, [], payload, length);

    void Send(ISimHost from, NodeAddress to, ReadOnlySpan<byte> datagram, object? payload, int length)
    {
        Sent[from.Index] += Traffic.OfDatagram(length);
        var target = HolderOf(to);
        if (target < 0)
        {
            sometimes.Count("a datagram goes to an address that nobody has");
            return;
        }
        var link = from.Index * nodes + target;
        if (IsBlocked(from.Index, target) || IsTooLong(from.Index, target, length))
        {
            sometimes.Count("a datagram hits a partition");
            return;
        }
        var loss = Faults.Loss + (extraLoss.Count == 0 ? 0 : extraLoss.GetValueOrDefault(link));
        if (target != from.Index && loss > 0 && random.Chance(loss))
        {
            sometimes.Count("a datagram is lost");
            return;
        }
        var what = new SimEvent
        {
            Kind = SimEventKind.Datagram, Node = target, Life = -1, Peer = from.Address, Length = length, Payload = payload,
        };
        Carry(from.Index, queue.Now + Latency().Ticks + DistanceOf(link), Filled(what, datagram));
        if (Faults.Duplication > 0 && random.Chance(Faults.Duplication))
        {
            sometimes.Count("a datagram arrives twice");
            Carry(from.Index, queue.Now + Latency().Ticks + DistanceOf(link), Filled(what, datagram));
        }
    }

    public void SendFrame(ISimHost from, ISimHost? target, NodeAddress to, ReadOnlySpan<byte> frame) =>
        SendFrame(from, target, to, frame, null, frame.Length);

    /// <summary>A frame of a protocol that is modelled without its encoding.</summary>
    public void SendFrame(ISimHost from, ISimHost target, object payload, int length) =>
        SendFrame(from, target, target.Address, [], payload, length);

    void SendFrame(ISimHost from, ISimHost? target, NodeAddress to, ReadOnlySpan<byte> frame, object? payload, int length)
    {
        if (target is null || target.Index == from.Index && !target.IsUp || !Reaches(from, target) || AcceptsNoStreams[target.Index])
        {
            Fail(from, to, StreamFailure.Unreachable, ConnectTimeout);
            return;
        }
        if (!target.IsUp)
        {
            Fail(from, to, StreamFailure.Refused, 2 * Latency());
            return;
        }
        Sent[from.Index] += Traffic.OfFrame(length);
        var link = from.Index * nodes + target.Index;
        var takes = 2 * Latency().Ticks + Retransmissions(link) + DistanceOf(link);
        var arrives = Math.Max(queue.Now + takes, lastFrame.GetValueOrDefault(link) + 1);
        if (StreamBytesPerSecond is { } rate) arrives += length * TimeSpan.TicksPerSecond / rate;
        lastFrame[link] = arrives;
        var what = new SimEvent
        {
            Kind = SimEventKind.Frame, Node = target.Index, Life = target.Life, Peer = from.Address, Length = length, Payload = payload,
        };
        if (IsTooLong(from.Index, target.Index, length)) BlockStreams(from.Index, target.Index);
        if (stuckStreams.TryGetValue(link, out var stuck)) stuck.Add(Filled(what, frame));
        else Carry(from.Index, arrives, Filled(what, frame));
    }

    long DistanceOf(int link) => (Distance[link / nodes] + Distance[link % nodes]).Ticks;

    bool IsTooLong(int from, int to, int length) => length > MaxPacket[from] || length > MaxPacket[to];

    /// <summary>Ticks that TCP needs to get a segment through a lossy link: Linux waits 200 ms, then twice as long each time.</summary>
    long Retransmissions(int link)
    {
        const int Tries = 8;
        if (!DelaysStreams) return 0;
        var loss = Faults.Loss + extraLoss.GetValueOrDefault(link);
        var lost = 0;
        while (lost < Tries && random.Chance(loss)) lost++;
        return ((1L << lost) - 1) * 200 * TimeSpan.TicksPerMillisecond;
    }

    SimEvent Filled(SimEvent what, ReadOnlySpan<byte> bytes)
    {
        if (what.Payload is not null) return what;
        what.Bytes = buffers.Rent(bytes.Length);
        bytes.CopyTo(what.Bytes);
        return what;
    }

    void Carry(int from, long arrives, in SimEvent what)
    {
        if (held.Count > 0 && (held.TryGetValue(from, out var waiting) || held.TryGetValue(what.Node, out waiting)))
            waiting.Add((from, what));
        else queue.Add(arrives, what);
    }

    /// <summary>Whether a connection between two machines can be held now: both ways, and the other machine has power.</summary>
    public bool Reaches(ISimHost from, ISimHost target) =>
        target.HasPower && !IsBlocked(from.Index, target.Index) && !IsBlocked(target.Index, from.Index);

    /// <summary>
    /// Tells <paramref name="from"/>, if the same process still lives then, that it could not reach <paramref name="to"/>.
    /// </summary>
    public void Fail(ISimHost from, NodeAddress to, StreamFailure why, TimeSpan after)
    {
        sometimes.Count(why == StreamFailure.Refused ? "a stream is refused" : "a stream finds nobody");
        queue.Add(queue.Now + after.Ticks, new SimEvent
        {
            Kind = SimEventKind.StreamFailed,
            Node = from.Index,
            Life = from.Life,
            Peer = to,
            Failure = why,
        });
    }

    public TimeSpan Latency()
    {
        var latency = random.Between(Faults.LatencyLeast, Faults.LatencyMost);
        if (Faults.Stragglers > 0 && random.Chance(Faults.Stragglers))
        {
            sometimes.Count("a datagram straggles");
            latency += random.Between(TimeSpan.Zero, Faults.StragglerDelay);
        }
        return latency;
    }
}
