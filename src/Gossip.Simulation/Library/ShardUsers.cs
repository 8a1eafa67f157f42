using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Shards;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Library;

/// <summary>
/// A shard set whose handlers take a while to end. Some hosts do not declare it, and some declare another count. After the faults, the
/// network is split once more, and then one host is restarted.
/// </summary>
/// <remarks>
/// Invariants: H1, at rest on each side, every shard runs once, and every node names its owner; H2, the hosts run equally many, give or
/// take one; H3, without faults only the shards of the host that stops or joins move, and none runs twice. <see cref="LockUsers"/> covers
/// what makes a set exclusive.
/// </remarks>
internal sealed class ShardUsers : IHostApp
{
    /// <param name="Count">0 if it does not declare the set.</param>
    sealed record Host(SimNode Node, int Life, int Count)
    {
        public SortedSet<int> Running { get; } = [];
        public string Name => Node.Config.Card.Name;
        public bool IsAlive => Node.IsUp && Node.Life == Life;
    }

    const string Set = "tenants";
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500), SettlesWithin = TimeSpan.FromMinutes(2);

    readonly World world;
    readonly RandomStream random;
    readonly Host?[] hosts;
    readonly (int Life, ShardOwners? Table)[] owners; // A node learns of owners before its app has started.
    readonly int count;
    bool isCalm;
    int starts;

    public ShardUsers(World world)
    {
        (this.world, random) = (world, world.RandomStream.For("shard users"));
        (hosts, owners) = (new Host?[world.Nodes.Length], new (int, ShardOwners?)[world.Nodes.Length]);
        count = ((int[])[1, 3, 16, 64])[random.Below(4)];
    }

    public Promise[] Promises => [new("a shard runs nowhere", HasIdleShard, "ShardsUnowned")];

    Host[] Alive => [.. hosts.OfType<Host>().Where(host => host.IsAlive)];

    public void OnStarted(SimNode node)
    {
        var declared = isCalm ? hosts[node.Index]!.Count : random.Chance(0.15) ? 0 : random.Chance(0.15) ? count + 1 : count;
        hosts[node.Index] = new Host(node, node.Life, declared);
        if (declared > 0) Send(node, new DeclareShards([(Set, new ShardLayout(declared, IsExclusive: false))]));
    }

    public void OnEvent(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is ShardOwners table) owners[node.Index] = (node.Life, table);
        else if (hostEvent is StartShard start) Start(hosts[node.Index]!, start.Index);
        else if (hostEvent is StopShard stop)
            HostAppScenario.After(node, TimeSpan.FromSeconds(2 * random.Unit() * random.Unit()), () =>
            {
                hosts[node.Index]!.Running.Remove(stop.Index);
                Send(node, new ShardEnded(Set, stop.Index));
            });
    }

    public void CheckAtRest()
    {
        world.IsHealed = false; // More faults follow, which the other checkers must expect.
        world.RunFor(10 * Step);
        if (Settle("after the faults", Alive) && Alive.Length > 1 && SurvivesPartition()) RestartOne();
    }

    bool HasIdleShard() => Alive is var alive
        && Enumerable.Range(0, CountOf(alive)).Any(shard => !Array.Exists(alive, host => host.Running.Contains(shard)));

    void Start(Host host, int shard)
    {
        starts++;
        var other = Alive.FirstOrDefault(one => one.Running.Contains(shard) || one.Count != host.Count && one.Running.Count > 0);
        world.Sometimes.Count(other is null ? "a shard starts" : "a shard starts while it runs elsewhere");
        if (isCalm && other is not null)
            world.Violate("H3", host.Node, $"starts shard {shard} while {other.Name} runs it or another count");
        host.Running.Add(shard);
    }

    bool SurvivesPartition()
    {
        world.Network.Heal();
        var (all, size) = (Alive, 1 + random.Below(Alive.Length - 1));
        void Cut() => world.Cut(..all[size].Node.Index); // again and again: the end of an earlier fault may open links
        if (!Settle("in a partition", all[..size], Cut) || !Settle("in a partition", all[size..], Cut)) return false;
        world.Network.Heal();
        if (!world.RunUntil(() => all.All(host => host.Node.Machine!.LiveMembers == all.Length), SettlesWithin, Step)) return false;
        world.RunFor(20 * Step); // Old suspicions end.
        return Settle("after a partition", all);
    }

    void RestartOne()
    {
        LastingLinkFaults.TryBegin(world, chance: 0.6);
        isCalm = true;
        var leaving = Alive[random.Below(Alive.Length)];
        Host[] Others() => [.. Alive.Where(host => host.Node != leaving.Node)];
        var (keepsCount, share) = (CountOf(Alive) == CountOf(Others()), leaving.Running.Count);

        starts = 0;
        world.Handle(leaving.Node, NodeInput.StopRequested());
        if (!Settle("after a host has stopped", Others())) return;
        if (keepsCount && starts != share) world.Violate("H3", leaving.Node, $"had {share} shards when it stopped, but {starts} moved");
        world.Network.Heal(); // The host may be the only relay.
        world.RunFor(10 * Step);
        SimShutdown.Begin(leaving.Node, leaves: false);
        world.RunFor(20 * Step);

        starts = 0;
        leaving.Node.Start();
        world.RunFor(20 * Step);
        if (!Settle("after a host has joined", Alive)) return;
        share = hosts[leaving.Node.Index]!.Running.Count;
        if (keepsCount && starts != share) world.Violate("H3", leaving.Node, $"took {share} shards when it joined, but {starts} moved");
    }

    bool Settle(string when, Host[] side, Action? eachStep = null)
    {
        bool IsSettled()
        {
            eachStep?.Invoke();
            return Violation(side) is null;
        }
        if (!world.RunUntil(IsSettled, SettlesWithin, Step) && Violation(side) is var (rule, what))
            world.Violate(rule, null, $"{SettlesWithin.TotalMinutes:0} minutes {when}: {what}");
        return world.Violations.Count == 0;
    }

    (string Rule, string What)? Violation(Host[] side)
    {
        var used = CountOf(side);
        if (side.FirstOrDefault(host => host.Count != used && host.Running.Count > 0) is { } outvoted)
            return ("H1", $"{outvoted.Name} runs shards of another count");
        var runners = Enumerable.Range(0, used)
            .Select(shard => string.Join(" and ", side.Where(host => host.Running.Contains(shard)).Select(host => host.Name)))
            .ToArray();
        foreach (var host in side)
        {
            var (life, table) = owners[host.Node.Index];
            string[] named = life == host.Life && table is not null ? [.. table.Owners.Select(owner => owner.Name)] : [];
            if (!named.SequenceEqual(runners))
                return ("H1", $"{host.Name} names [{string.Join(',', named)}]; shards run on [{string.Join(',', runners)}]");
        }
        int[] loads = [.. side.Where(host => host.Count == used).Select(host => host.Running.Count)];
        return loads.Length > 0 && loads.Max() - loads.Min() > 1 ? ("H2", $"the hosts run {string.Join(", ", loads)} shards") : null;
    }

    static int CountOf(Host[] side) =>
        side.Where(host => host.Count > 0).CountBy(host => host.Count).Select(votes => (votes.Value, votes.Key)).DefaultIfEmpty().Max().Key;

    static void Send(SimNode node, Request request) => node.Ask(request, reply =>
    {
        if (reply is Refused) HostAppScenario.After(node, Step, () => Send(node, request));
    });
}
