using Gossip.Core.Primitives;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Tests.Lidgren;

/// <summary>Routers on a simulated network with NATs, in virtual time. A packet takes one step.</summary>
sealed class NatNetwork
{
    const int StepMs = 10, MappingLifetimeMs = 30_000;

    readonly List<Host> hosts = [];
    List<Action> inFlight = [];
    uint nats;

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

    public sealed class Host : IRouterEffects
    {
        readonly NatNetwork network;

        public Host(NatNetwork network, uint node, NodeAddress endpoint, Nat? nat) =>
            (this.network, Endpoint, Nat, Router) = (network, endpoint, nat, new Router(node, nameHash: node, endpoint, this));

        public Router Router { get; }
        public NodeAddress Endpoint { get; }
        public Nat? Nat { get; }
        public bool IsDown { get; set; }
        public bool IsBehindNat { get; private set; }
        public long? TickAt { get; set; }
        public int Received { get; private set; }
        public List<byte[]> Sent { get; } = [];

        public void Deliver(NodeAddress from, ReadOnlySpan<byte> packet)
        {
            Assert.True(PacketHeader.TryRead(ref packet, out var header));
            if (!IsDown && Router.Receive(from, header, packet, network.Now)) Received++;
        }

        public void Send(NodeAddress endpoint, ReadOnlySpan<byte> packet)
        {
            Sent.Add(packet.ToArray());
            network.Carry(this, endpoint, Sent[^1]);
        }

        public void ScheduleTick() => TickAt = network.Now + Router.TickMs;

        public void NatDetected(NodeAddress seenAs) => IsBehindNat = true;

        public void MappingChanged(NodeAddress peer) { }

        public void AddressTaken(NodeAddress replacement) => Assert.Equal(replacement, Router.Address);
    }

    public Nat AddNat(bool isSymmetric = false) => new(0xC633_6400 + ++nats, isSymmetric);

    public Host AddPublic() => Add(0xCB00_7101 + (uint)hosts.Count, null);

    /// <param name="number">The last byte of its private address.</param>
    public Host AddBehind(Nat nat, uint number) => Add(0xC0A8_0100 + number, nat);

    /// <summary>Sends a datagram every 200 ms, as a joining node does. Fails unless one arrives in time.</summary>
    public void AssertReaches(Host from, Host to, int withinMs = 3000)
    {
        var before = to.Received;
        for (var end = Now + withinMs; to.Received == before; Run(200))
        {
            Assert.True(Now < end, $"{from.Router.Address} did not reach {to.Router.Address}");
            from.Router.Send(to.Router.Address, PacketKind.Datagram, [1], Now);
        }
    }

    public void Run(int milliseconds)
    {
        for (var end = Now + milliseconds; Now < end;)
        {
            Now += StepMs;
            (var due, inFlight) = (inFlight, []);
            foreach (var deliver in due) deliver();
            foreach (var host in hosts.Where(host => !host.IsDown))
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

    void Carry(Host sender, NodeAddress to, byte[] packet)
    {
        if (hosts.Find(host => host.Nat == sender.Nat && host.Endpoint == to) is { } neighbour)
        {
            inFlight.Add(() => neighbour.Deliver(sender.Endpoint, packet));
            return;
        }
        var from = sender.Nat?.Out(sender, to, Now) ?? sender.Endpoint;
        inFlight.Add(() => hosts
            .Find(host => host.Nat is null ? host.Endpoint == to : host.Nat != sender.Nat && host.Nat.In(from, to, Now) == host)
            ?.Deliver(from, packet));
    }
}
