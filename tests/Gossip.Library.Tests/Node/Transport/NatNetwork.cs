using Gossip.Core.Primitives;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Tests.Transport;

/// <summary>Routers on a simulated network with NATs, in virtual time. A packet takes one step.</summary>
/// <param name="isPlainFirst">As in the sockets transport; otherwise every packet is routed, as with Lidgren.</param>
sealed class NatNetwork(bool isPlainFirst)
{
    const int StepMs = 10, MappingLifetimeMs = 30_000;

    readonly List<Host> hosts = [];
    List<Action> inFlight = [];
    uint nats;

    public bool IsPlainFirst => isPlainFirst;

    public long Now { get; private set; }

    /// <summary>Lets in packets only from an endpoint that it has recently sent to.</summary>
    /// <param name="isSymmetric">Takes another public port for each destination.</param>
    public sealed class Nat(uint ip, bool isSymmetric)
    {
        readonly Dictionary<(Host, NodeAddress), ushort> ports = [];
        readonly Dictionary<(NodeAddress Outside, NodeAddress Remote), (Host Host, long At)> open = [];
        ushort nextPort = 40_000;

        public void Restart()
        {
            ports.Clear();
            open.Clear();
        }

        public void MoveTo(uint address)
        {
            ip = address;
            Restart();
        }

        public NodeAddress Out(Host host, NodeAddress to, long now)
        {
            var key = (host, isSymmetric ? to : NodeAddress.None);
            var outside = NodeAddress.V4(ip, ports.TryGetValue(key, out var port) ? port : ports[key] = nextPort++);
            open[(outside, to)] = (host, now);
            return outside;
        }

        public Host? In(NodeAddress from, NodeAddress to, long now) =>
            open.TryGetValue((to, from), out var entry) && now - entry.At < MappingLifetimeMs ? entry.Host : null;
    }

    public sealed record Packet(NodeAddress To, byte[] Bytes, bool IsRouted);

    public sealed class Host : IRouterEffects
    {
        readonly NatNetwork network;

        public Host(NatNetwork network, uint node, NodeAddress endpoint, Nat? nat)
        {
            this.network = network;
            Endpoint = endpoint;
            Nat = nat;
            Router = new Router(node, nameHash: node, endpoint, this);
            if (network.IsPlainFirst) PlainFirst = new PlainFirstRouter(Router, (to, bytes) => Emit(new(to, bytes.ToArray(), false)));
        }

        public Router Router { get; }
        public PlainFirstRouter? PlainFirst { get; }
        public NodeAddress Endpoint { get; }
        public Nat? Nat { get; }

        /// <summary>A public address that leads to this host, as a cloud's does.</summary>
        public NodeAddress? MappedAs { get; set; }

        /// <summary>It runs 0.5.0: it sends only plain datagrams, ignores hellos, and would log a routed packet.</summary>
        public bool IsOld { get; set; }

        public bool IsDown { get; set; }
        public bool IsBehindNat { get; private set; }
        public long? TickAt { get; set; }
        public int Received { get; private set; }
        public int NotUnderstood { get; private set; }
        public List<Packet> Sent { get; } = [];

        /// <summary>The peers whose streams it would have ended.</summary>
        public List<NodeAddress> Remapped { get; } = [];

        public void SendDatagram(NodeAddress to)
        {
            if (IsOld) Emit(new Packet(to, [1], IsRouted: false));
            else if (PlainFirst is not null) PlainFirst.Send(to, [1], network.Now);
            else Router.Send(to, PacketKind.Datagram, [1], network.Now);
        }

        public void Deliver(NodeAddress from, Packet packet)
        {
            if (IsDown) return;
            if (IsOld && packet.IsRouted) NotUnderstood++;
            else if (IsOld ? !Hello.Is(packet.Bytes) : IsDatagram(from, packet)) Received++;
        }

        public void Send(NodeAddress endpoint, ReadOnlySpan<byte> packet) => Emit(new Packet(endpoint, packet.ToArray(), IsRouted: true));

        public void ScheduleTick() => TickAt = network.Now + Router.TickMs;

        public void NatDetected(NodeAddress seenAs) => IsBehindNat = true;

        public void MappingChanged(NodeAddress peer) => Remapped.Add(peer);

        public void AddressTaken(NodeAddress replacement) => Assert.Equal(replacement, Router.Address);

        bool IsDatagram(NodeAddress from, Packet packet)
        {
            ReadOnlySpan<byte> body = packet.Bytes;
            if (!packet.IsRouted) return PlainFirst!.ReceivePlain(from, body, network.Now);
            Assert.True(PacketHeader.TryRead(ref body, out var header));
            return PlainFirst?.ReceiveRouted(from, header, body, network.Now) ?? Router.Receive(from, header, body, network.Now);
        }

        void Emit(Packet packet)
        {
            Sent.Add(packet);
            network.Carry(this, packet);
        }
    }

    public Nat AddNat(bool isSymmetric = false) => new(0xC633_6400 + ++nats, isSymmetric);

    public Host AddPublic() => Add(0xCB00_7101 + (uint)hosts.Count, null);

    /// <summary>A public host on a network of its own.</summary>
    public Host AddDistant() => Add(0xC612_0001 + ((uint)hosts.Count << 8), null);

    /// <param name="number">The last byte of its private address.</param>
    public Host AddBehind(Nat nat, uint number) => Add(0xC0A8_0100 + number, nat);

    /// <summary>Sends a datagram every 200 ms, as a joining node does. Fails unless one arrives in time.</summary>
    public void AssertReaches(Host from, Host to, int withinMs = 3000)
    {
        var before = to.Received;
        for (var end = Now + withinMs; to.Received == before; Run(200))
        {
            Assert.True(Now < end, $"{from.Router.Address} did not reach {to.Router.Address}");
            from.SendDatagram(to.Router.Address);
        }
    }

    public void Run(int milliseconds)
    {
        for (var end = Now + milliseconds; Now < end;)
        {
            Now += StepMs;
            (var due, inFlight) = (inFlight, []);
            foreach (var deliver in due) deliver();
            foreach (var host in hosts.Where(host => !host.IsDown && !host.IsOld))
            {
                if (host.TickAt <= Now)
                {
                    host.TickAt = null;
                    host.Router.Tick(Now);
                }
                if (host.IsBehindNat && Now % 1000 == 0) host.Router.KeepAlive(hosts.Select(member => member.Router.Address), Now);
            }
        }
    }

    Host Add(uint ip, Nat? nat)
    {
        hosts.Add(new Host(this, (uint)(hosts.Count + 1) * 7919, NodeAddress.V4(ip, 7373), nat));
        return hosts[^1];
    }

    void Carry(Host sender, Packet packet)
    {
        var to = packet.To;
        if (hosts.Find(host => host.Nat == sender.Nat && host.Endpoint == to) is { } neighbour)
        {
            inFlight.Add(() => neighbour.Deliver(sender.Endpoint, packet));
            return;
        }
        var from = sender.MappedAs ?? sender.Nat?.Out(sender, to, Now) ?? sender.Endpoint;
        inFlight.Add(() => hosts.Find(host => host.MappedAs == to || IsAt(host))?.Deliver(from, packet));

        bool IsAt(Host host) => host.Nat is null ? host.Endpoint == to : host.Nat != sender.Nat && host.Nat.In(from, to, Now) == host;
    }
}
