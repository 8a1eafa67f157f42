#nullable disable

using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Tests.Network;

/// <summary>A machine of a <see cref="PathWorld"/>.</summary>
sealed class PathMachine(string name, string address, int number)
{
    public string Name => name;
    public NodeAddress Address { get; set; } = NodeAddress.V4(Ipv4.TryParse(address)!.Value.Value, 7373);
    public Ipv4Range Range { get; } = new(ClusterRanges.Legacy.Pods[number * 512], AddressPlan.PodRangeBits);

    /// <summary>The public address of its router; null if it is not behind one.</summary>
    public string Nat { get; set; }

    public bool IsSymmetric { get; set; }
    public bool HasWireGuard { get; set; } = true;
    public bool IsPortTaken { get; set; }
    public bool HasVxlanRoutes { get; set; }
    public MemberState State { get; set; }

    /// <summary>Its process does not run, though the others have not noticed.</summary>
    public bool IsPaused { get; set; }

    public PathSelector Selector { get; set; } = new();
    public NetworkPlanner Planner { get; } = new();
    public ImmutableArray<PeerRoute> Routes { get; set; } = [];
    public NetworkStatus Published { get; set; }
    public int Writes { get; set; }
    public long ProbeBytes { get; set; }

    public string Endpoint => $"{Nat ?? Address.Host}:{(IsSymmetric ? 40_000 : NetworkStatus.DefaultPort)}";

    public PeerRoute RouteTo(PathMachine other) => Routes.FirstOrDefault(route => route.Name == other.Name);
}

/// <summary>Machines whose selectors talk over a model of links, NATs and WireGuard, and publish through real rows and plans.</summary>
sealed class PathWorld(int seed = 1)
{
    const int StepMs = 50, ReplicationMs = 200;

    readonly Random random = new(seed);
    readonly List<PathMachine> machines = [];
    readonly List<(long At, Action Deliver)> inFlight = [];
    readonly Dictionary<string, long> sentAt = [];
    bool isStale = true;

    public long Now { get; private set; } = 1_000;

    /// <summary>What the transport tells about a pair. By default, only the probes show a NAT.</summary>
    public Func<PathMachine, PathMachine, bool> HintsAtNat { get; set; } = (_, _) => false;

    public double Loss { get; set; }

    public int RoundTripMs { get; set; }

    /// <summary>The largest packet that the network lets pass, by kind of path and pair; 0 if it blocks that kind.</summary>
    public Func<PathKind, PathMachine, PathMachine, int> Allows { get; set; } = (_, _, _) => 1500;

    /// <summary>As clouds do that check source addresses.</summary>
    public bool DropsMachineResponses { get; set; }

    public PathMachine Add(string name, string address, string nat = null)
    {
        machines.Add(new PathMachine(name, address, machines.Count) { Nat = nat });
        Refresh();
        return machines[^1];
    }

    /// <summary>Call it after changing what a machine gossips.</summary>
    public void Refresh() => isStale = true;

    /// <param name="inUse">Pods send all the time, which the kernel reports every 5 s.</param>
    /// <param name="each">Called after every step.</param>
    public void Run(double seconds, bool inUse = false, Action each = null)
    {
        for (var end = Now + (long)(seconds * 1000); Now < end; Now += StepMs)
        {
            foreach (var due in inFlight.Where(one => one.At <= Now).ToList())
            {
                inFlight.Remove(due);
                due.Deliver();
            }
            var replans = isStale && Now % ReplicationMs == 0;
            isStale &= !replans;
            foreach (var machine in machines.Where(machine => machine is { State: MemberState.Alive, IsPaused: false }))
                Step(machine, replans, inUse && Now % 5_000 == 0);
            each?.Invoke();
        }
    }

    /// <summary>Whether a full-size packet of a pod gets there by the routes as they are, and its response back.</summary>
    public bool Works(PathMachine from, PathMachine to) => PodsPass(from, to) && PodsPass(to, from);

    public ClusterView ViewOf(PathMachine self) => new(
        (ulong)Now, default, NodeId.Of(self.Name), [.. machines.Select(NodeOf)], [.. machines.Select(RowOf)], [], [], []);

    bool PodsPass(PathMachine from, PathMachine to) =>
        from.RouteTo(to) is { Kind: { } kind } route && Passes(kind, from, to, route.Mtu, isDirectTest: false);

    void Step(PathMachine machine, bool replans, bool hasTraffic)
    {
        var selector = machine.Selector;
        if (replans) Plan(machine);
        if (machine.Published is null && !replans) return;
        foreach (var path in hasTraffic ? selector.Paths : []) path.Check(Now);
        selector.EndRounds(Now);
        foreach (var path in selector.Paths.Where(path => path.NeedsEndpoint))
            path.OnEndpoint(EndpointOf(machines.Single(other => other.Name == path.Peer.Name), machine));
        machine.Routes = selector.Routes();
        foreach (var route in machine.Routes) sentAt[$"{machine.Endpoint} {route.Endpoint}"] = Now;
        foreach (var probe in selector.StartRounds(Now)) Send(machine, probe);
        var status = selector.Status(Now);
        if (status == machine.Published) return;
        machine.Published = status;
        machine.Writes++;
        Refresh();
    }

    void Plan(PathMachine machine)
    {
        var plan = machine.Planner.Plan(ViewOf(machine)).Paths;
        var status = new NetworkStatus(machine.Name)
        {
            HasResponder = true,
            IsPortTaken = machine.IsPortTaken,
            Key = machine.HasWireGuard ? $"key of {machine.Name}" : "",
            KeyProblem = machine.HasWireGuard ? "" : "'wg' is not installed",
        };
        PeerLocation Locate(PodPeer peer) => new(peer.Address.Low >> 8 == machine.Address.Low >> 8 ? 1500 : 0)
        {
            RoutedBy = machine.HasVxlanRoutes ? PathKind.Vxlan : null,
            SeenAt = HintsAtNat(machine, machines.Single(other => other.Name == peer.Name)) ? peer.Address : null,
        };
        var local = new LocalMachine(machine.Name, machine.Address, status, 1500) { CanProbe = plan.Stored is not null };
        machine.Selector.Update(local, plan, Locate, Now);
    }

    void Send(PathMachine from, PathProbe probe)
    {
        var to = machines.Single(machine => machine.Name == probe.Peer);
        from.ProbeBytes += probe.Size;
        var isDirectTest = probe.Kind == PathKind.WireGuard && from.RouteTo(to).Kind != PathKind.WireGuard;
        var responds = to is { State: MemberState.Alive, IsPaused: false, IsPortTaken: false };
        if (!responds || random.NextDouble() < Loss || !Passes(probe.Kind, from, to, probe.Size, isDirectTest)) return;
        to.Selector.Find(from.Name)?.OnRequest(probe.Kind, Now);
        var returns = probe.IsFromMachine ? !DropsMachineResponses : Passes(probe.Kind, to, from, 50, isDirectTest);
        if (returns && random.NextDouble() >= Loss)
            inFlight.Add((Now + RoundTripMs, () => from.Selector.Find(to.Name)?.OnResponse(probe, Now)));
    }

    bool Passes(PathKind kind, PathMachine from, PathMachine to, int size, bool isDirectTest)
    {
        if (from.RouteTo(to) is not { } there || to.RouteTo(from) is not { } back) return false;
        var isSameSite = from.Nat == to.Nat;
        switch (kind)
        {
            case PathKind.Route:
                return isSameSite && size <= Allows(kind, from, to);
            case PathKind.Vxlan:
                return isSameSite && there.NeedsVxlan && back.NeedsVxlan && size + 50 <= Allows(kind, from, to);
            case PathKind.WireGuard:
                var isAccepted = isDirectTest || (there.Kind != PathKind.Relay && back.Kind != PathKind.Relay);
                return isAccepted && HasTunnel(from, to) && size + 60 <= Allows(kind, from, to);
            default:
                var relay = machines.Find(machine => machine.Name == there.Relay && machine.Name == back.Relay);
                return relay is { State: not MemberState.Dead } && Passes(PathKind.WireGuard, from, relay, size, isDirectTest: false)
                    && Passes(PathKind.WireGuard, relay, to, size, isDirectTest: false);
        }
    }

    /// <summary>A NAT lets in only what comes from where its machine has sent to in the last 30 s.</summary>
    bool HasTunnel(PathMachine one, PathMachine other)
    {
        var (there, back) = (one.RouteTo(other), other.RouteTo(one));
        if (there.Key.Length == 0 || back.Key.Length == 0) return false;
        if (one.Nat == other.Nat || one.Nat is null || other.Nat is null) return true;
        bool IsOpen(PathMachine from, PathMachine to) => Now - sentAt.GetValueOrDefault($"{from.Endpoint} {to.Endpoint}", -30_000) < 30_000;
        return !one.IsSymmetric && !other.IsSymmetric && IsOpen(one, other) && IsOpen(other, one);
    }

    static NodeAddress EndpointOf(PathMachine peer, PathMachine seenBy)
    {
        var parts = (peer.Nat == seenBy.Nat ? $"{peer.Address.Host}:7371" : peer.Endpoint).Split(':');
        return NodeAddress.V4(Ipv4.TryParse(parts[0])!.Value.Value, ushort.Parse(parts[1]));
    }

    static NodeView NodeOf(PathMachine machine)
    {
        var labels = Labels.Of((NetworkTerms.PoliciesLabel, "true"));
        var card = new NodeCard(machine.Name, machine.Address, labels, [], Resources.Zero, [], "");
        var capacity = new Capacity(1, 2, Resources.Zero, "");
        var member = new Member(card, default, machine.State, default, capacity);
        return new NodeView(member, labels, [], false, null, 1);
    }

    static ObjectView RowOf(PathMachine machine, int index)
    {
        List<ObjectField> fields = [new(PodRangeKind.RangeField, Encoding.UTF8.GetBytes($"\"{machine.Range}\""))];
        if (machine.Published is { } status) fields.Insert(0, new(PodRangeKind.NetworkField, NetworkStatusJson.Write(status)));
        return new ObjectView(
            new Uid(1, (ulong)index + 1), RangeBook.NameOf(machine.Name), "gossip.dev/v1", default, 1, (ulong)machine.Writes + 1, null,
            false, [.. fields]);
    }
}
