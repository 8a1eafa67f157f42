using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Library;

/// <summary>Callers on every host that acquire, try, abandon and release a few contended locks, and many that are used once.</summary>
/// <remarks>
/// Invariants: K1, when a lock is acquired, every other holder has been told that it is lost, unless its process is paused; K2, tokens
/// only grow; K3, at rest every waiter gets its turn, and nothing is left of released locks.
/// </remarks>
internal sealed class LockUsers(World world) : IHostApp
{
    sealed record Call(SimNode Node, int Life, string Name)
    {
        public bool Holds { get; set; }
        public bool IsAlive => Node.IsUp && Node.Life == Life;
    }

    readonly RandomStream random = world.RandomStream.For("lock users");
    readonly SortedDictionary<long, Call> calls = [];
    readonly Dictionary<string, long> tokens = [];
    long lastId;
    bool isEnding;

    public void OnStarted(SimNode node)
    {
        for (var i = 0; i < 3; i++) Next(node);
    }

    public void OnEvent(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is not LockChanged change) return;
        var call = calls[change.Id];
        world.Sometimes.Count($"a lock is {change.Status.ToString().ToLowerInvariant()}");
        call.Holds = change.Status == LockStatus.Held;
        if (call.Holds) Check(change, call);
        var seconds = !call.Holds ? 0.5 : random.Chance(0.05) ? 30 : random.Chance(0.5) ? 0.5 : 0.001;
        HostAppScenario.After(node, TimeSpan.FromSeconds(seconds * random.Unit()), () => Release(change.Id));
    }

    public void CheckAtRest()
    {
        isEnding = true;
        var (within, step) = (TimeSpan.FromMinutes(3), TimeSpan.FromSeconds(1));
        if (!world.RunUntil(() => !calls.Values.Any(call => call.IsAlive), within, step))
            world.Violate("K3", null, $"at rest, a caller still waits for {calls.Values.First(call => call.IsAlive).Name}");
        else if (!world.RunUntil(() => world.Nodes.All(node => node.Machine?.Library.Locks.Count is null or 0), 5 * step, step))
            world.Violate("K3", null, "a node keeps the state of a released lock");
    }

    void Check(LockChanged change, Call call)
    {
        if (calls.Values.FirstOrDefault(one => !ReferenceEquals(one, call) && one.Name == call.Name
            && one is { Holds: true, IsAlive: true, Node.IsPaused: false }) is { } other)
            world.Violate("K1", call.Node, $"acquires {call.Name} while {other.Node.Config.Card.Name} holds it");
        if (change.Token <= tokens.GetValueOrDefault(call.Name))
            world.Violate("K2", call.Node, $"acquires {call.Name} with token {change.Token} after {tokens.GetValueOrDefault(call.Name)}");
        tokens[call.Name] = change.Token;
    }

    void Next(SimNode node) => HostAppScenario.After(node, TimeSpan.FromSeconds(random.Unit() * (random.Chance(0.2) ? 10 : 1)), () =>
    {
        if (isEnding) return;
        var id = ++lastId;
        var name = random.Chance(0.2) ? FormattableString.Invariant($"order-{id}") : FormattableString.Invariant($"lock-{random.Below(3)}");
        var call = calls[id] = new Call(node, node.Life, name);
        node.Ask(new AcquireLock(id, name, Waits: random.Chance(0.7)) { FastFailover = name == "lock-0" }, _ => { });
        if (random.Chance(0.3))
            HostAppScenario.After(node, TimeSpan.FromSeconds(random.Unit() * random.Unit()), () =>
            {
                if (!call.Holds) Release(id);
            });
    });

    void Release(long id)
    {
        if (!calls.Remove(id, out var call)) return;
        call.Node.Ask(new ReleaseLock(id), _ => { });
        Next(call.Node);
    }
}
