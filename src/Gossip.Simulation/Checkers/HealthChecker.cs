using Gossip.Core.Survey;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <param name="Failure">What is wrong while it is not kept.</param>
/// <param name="IsBroken">Judges from what the simulator knows, not from what the nodes believe.</param>
/// <param name="Types">The health problems that report it. The first must not be reported at rest while the promise is kept.</param>
internal sealed record Promise(string Failure, Func<bool> IsBroken, params string[] Types)
{
    /// <summary>Failure detection under packet loss, plus the longest delay of a health problem.</summary>
    public TimeSpan ReportedAfter { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>The node that must report it; null if any may.</summary>
    public SimNode? Node { get; init; }
}

/// <summary>
/// HEALTH1: a promise that has been broken for its stated time is reported by a live node. The time starts again when a node starts or
/// is paused, since that node may be the one that has to notice. HEALTH2: at rest, no node reports a promise that is kept.
/// </summary>
internal sealed class HealthChecker : Checker
{
    sealed record Contact(int Life, SimNode Peer, int PeerLife);

    static readonly TimeSpan ClearsWithin = TimeSpan.FromMinutes(1);

    readonly List<Promise> promises = [];
    readonly Dictionary<Promise, TimeSpan> brokenSince = []; // looked up only

    /// <summary>By node: the last live peer that it could reach.</summary>
    readonly Contact?[] contacts;

    public HealthChecker(World world) : base(world, "HEALTH1")
    {
        contacts = new Contact?[world.Nodes.Length];
        foreach (var node in world.Nodes)
        {
            Add(new($"the disk of node {node.Index} is full", () => node.IsDiskFull, "DiskFull", "DiskFailing")
            {
                Node = node,
                ReportedAfter = TimeSpan.FromSeconds(2),
            });
            Add(new($"node {node.Index} has no majority", () => LacksMajority(node), ReachabilityHealth.NoMajority) { Node = node });
            Add(new($"node {node.Index} is cut off", () => IsCutOff(node), ReachabilityHealth.Isolated, ReachabilityHealth.NoMajority)
            {
                Node = node,
            });
        }
    }

    public void Add(Promise promise) => promises.Add(promise);

    public override void Started(SimNode node) => brokenSince.Clear();

    public override void EverySecond()
    {
        if (Array.Exists(World.Nodes, node => node.IsPaused || node.Cpu.IsStarved))
        {
            brokenSince.Clear();
            return;
        }
        foreach (var promise in promises)
        {
            if (promise.Node is { IsUp: false } || !promise.IsBroken()) brokenSince.Remove(promise);
            else if (!brokenSince.TryAdd(promise, World.Elapsed) && World.Elapsed - brokenSince[promise] >= promise.ReportedAfter)
                ExpectReport(promise);
        }
    }

    /// <summary>Runs the world until every report is true. Call it when the faults are over and the work is done.</summary>
    public void ExpectNoFalseReport()
    {
        if (World.Violations.Count > 0 || FalseReport() is null) return;
        if (!World.RunUntil(() => FalseReport() is null, ClearsWithin, TimeSpan.FromSeconds(1)) && World.Violations.Count == 0)
            World.Violate("HEALTH2", null, FalseReport()!);
    }

    void ExpectReport(Promise promise)
    {
        World.Sometimes.Count($"a health check must report {promise.Types[0]}");
        if (!promise.Types.Any(type => Reporter(promise, type) is not null))
            Violated(promise.Node, $"for {promise.ReportedAfter.TotalSeconds:0} s {promise.Failure}, and no health check says so");
    }

    string? FalseReport()
    {
        foreach (var promise in promises)
            if (Reporter(promise, promise.Types[0]) is { } node && !promise.IsBroken() && Peers(node).Any())
                return $"at rest, {node.Config.Card.Name} reports {promise.Types[0]}, but it is not true that {promise.Failure}";
        return null;
    }

    SimNode? Reporter(Promise promise, string type) => Array.Find(World.Nodes, node =>
        node.IsUp && (promise.Node ?? node) == node && node.Machine!.CheckHealth(node.Now).Exists(problem => problem.Type == type));

    /// <summary>The running nodes that it has a link to, in either direction.</summary>
    IEnumerable<SimNode> Peers(SimNode node) => World.Nodes.Where(other => other != node && other.IsUp
        && !(World.Network.IsBlocked(node.Index, other.Index) && World.Network.IsBlocked(other.Index, node.Index)));

    bool LacksMajority(SimNode node)
    {
        if (node.Machine?.Voters.List is not { } list) return false;

        // Messages are relayed, so a voter counts if any chain of links leads to it.
        List<SimNode> reached = [node];
        var voters = 0;
        for (var i = 0; i < reached.Count; i++)
        {
            if (list.Ids.Contains(reached[i].Id) && ++voters >= list.Majority) return false;
            reached.AddRange([.. Peers(reached[i]).Except(reached)]);
        }
        return true;
    }

    /// <summary>A node that never had a peer, or whose peer has stopped, may be alone by design.</summary>
    bool IsCutOff(SimNode node)
    {
        if (!node.IsUp) return false;
        if (!Peers(node).Any())
            return contacts[node.Index] is { Peer.IsUp: true } last && last.Life == node.Life && last.PeerLife == last.Peer.Life;
        var peer = Peers(node).FirstOrDefault(other => node.Machine!.Members.Find(other.Id) is { IsLive: true });
        contacts[node.Index] = peer is null ? null : new Contact(node.Life, peer, peer.Life);
        return false;
    }
}
