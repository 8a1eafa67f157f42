using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Faults;

/// <summary>Faults that kill no node and do not end by themselves, so the cluster has to work while they last.</summary>
/// <remarks>Invariants: LINK1, writes stay ordered and reach every node; LINK2, the nodes concerned report it, and no others.</remarks>
internal sealed class LastingLinkFaults(World world)
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500), Timeout = TimeSpan.FromMinutes(2);
    static readonly string[] Types = ["NetworkImpaired", "PeerUnreachable", "LinkDegraded"];

    readonly Dictionary<SimNode, string> expected = [];

    public FaultKind[] Kinds =>
    [
        new("one link is down for good", 1, BreakLink),
        new("links are slow", 1, SlowDown),
        new("a node has no streams", 1, DropStreams),
    ];

    SimNode[] Hosts => [.. world.Nodes.Where(node => node.IsUp)];

    /// <summary>
    /// In some runs, starts one fault in a healthy cluster and checks the invariants. The fault stays until the next heal, so the caller
    /// can check its own progress.
    /// </summary>
    public static bool TryBegin(World world, double chance = 0.4)
    {
        var faults = new LastingLinkFaults(world);
        var random = world.RandomStream.For(FormattableString.Invariant($"lasting fault at {world.Elapsed.Ticks}"));
        if (world.Violations.Count > 0 || !random.Chance(chance) || faults.Hosts.Length is < 3 or > 30) return false;
        if (!faults.Await("LINK2", "after the heal", faults.WrongReport)) return false;
        var kind = faults.Kinds[random.Below(faults.Kinds.Length)];
        world.Sometimes.Count($"progress is checked while {kind.Name}");
        kind.Happens(random);
        return faults.CheckProgress($"while {kind.Name}");
    }

    /// <summary>The scenario's own work must get done while the fault lasts.</summary>
    public static void Expect(World world, Func<string?> whyNot) =>
        new LastingLinkFaults(world).Await("LINK1", "during a lasting link fault", whyNot);

    bool CheckProgress(string when)
    {
        if (!Write(Hosts[0], when, mustBeOrdered: false) || !Await("LINK2", when, WrongReport)) return false;
        return Hosts.Where(expected.ContainsKey).DefaultIfEmpty(Hosts[^1]).All(host => Write(host, when, mustBeOrdered: true));
    }

    bool Write(SimNode through, string when, bool mustBeOrdered)
    {
        var name = new ObjectName(ConfigMapKind.Kind, "default", FormattableString.Invariant($"large-{world.Elapsed.Ticks}"));
        ObjectStored? stored = null;
        ObjectField field = new("data.v", Encoding.UTF8.GetBytes($"\"{new string('x', 3000)}\""));
        through.Ask(new CreateObject(name, "v1", [field]), reply => stored = reply as ObjectStored);
        return Await("LINK1", when, () =>
            stored is null ? $"{through.Config.Card.Name} has not stored {name}"
            : mustBeOrdered && stored.Warning.Contains("could not be checked", StringComparison.Ordinal) ? stored.Warning
            : Array.Find(Hosts, host => host.Machine!.Slots.Objects.Find(name) is null) is { } behind
                ? $"{behind.Config.Card.Name} lacks {name}"
                : null);
    }

    string? WrongReport()
    {
        foreach (var host in Hosts)
        {
            var reported = string.Join(", ", host.Machine!.CheckHealth(host.Now).Select(problem => problem.Type).Intersect(Types));
            var wanted = expected.GetValueOrDefault(host, "");
            if (reported != wanted) return $"{host.Config.Card.Name} reports [{reported}], not [{wanted}]";
        }
        return ClusterState.Members(world)?.What;
    }

    bool Await(string rule, string when, Func<string?> whyNot)
    {
        if (!world.RunUntil(() => whyNot() is null, Timeout, Step) && world.Violations.Count == 0)
            world.Violate(rule, null, $"{when}: {whyNot()}");
        return world.Violations.Count == 0;
    }

    void BreakLink(RandomStream random)
    {
        if (Shuffled(random) is not [var one, var other, _, ..]) return;
        world.Network.Sever(one.Index, other.Index);
        if (random.Chance(0.7)) world.Network.Sever(other.Index, one.Index);
        expected[one] = expected[other] = "PeerUnreachable";
    }

    void SlowDown(RandomStream random)
    {
        foreach (var node in world.Nodes.Where(_ => random.Chance(0.6)))
            world.Network.Distance[node.Index] = random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(70));
    }

    void DropStreams(RandomStream random)
    {
        if (Shuffled(random) is not [var node, ..]) return;
        if (random.Chance(0.5)) world.Network.AcceptsNoStreams[node.Index] = true;
        else world.Network.MaxPacket[node.Index] = random.Chance(0.5) ? 1350 : 800;
        expected[node] = "NetworkImpaired";
    }

    SimNode[] Shuffled(RandomStream random)
    {
        var hosts = Hosts;
        random.Shuffle(hosts.AsSpan());
        return hosts;
    }
}
