using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Registers;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Tests.Identity;

/// <summary>Simulated machines that keep their own voter list. The first is everybody's seed.</summary>
internal sealed class Site
{
    /// <param name="isOneCluster">False leaves out the checkers, which assume that.</param>
    public Site(int machines, bool isOneCluster = true, ulong seed = 1)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = true };
        World = new World(machines, seed, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", faults);
        if (isOneCluster) World.Check(CheckerSet.For(World));
    }

    public World World { get; }

    public SimNode this[int node] => World.Nodes[node];

    public Site Start(Range nodes, double seconds = 20)
    {
        foreach (var node in World.Nodes[nodes]) node.Start();
        return Run(seconds);
    }

    public Site Stop(Range nodes, double seconds = 10)
    {
        foreach (var node in World.Nodes[nodes]) SimShutdown.Begin(node, leaves: false);
        return Run(seconds);
    }

    public Site Unplug(Range nodes, double seconds = 15)
    {
        foreach (var node in World.Nodes[nodes]) node.LosePower();
        return Run(seconds);
    }

    public Site Configure(Range nodes, Func<NodeConfig, NodeConfig> change)
    {
        foreach (var node in World.Nodes[nodes]) node.Config = change(node.Config);
        return this;
    }

    public Site Seed(Range nodes, params int[] seeds) =>
        Configure(nodes, config => config with { Seeds = [.. seeds.Select(seed => this[seed].Address)] });

    public Site Cut(Range side)
    {
        World.Cut(side);
        return this;
    }

    public Site Heal()
    {
        World.Network.Heal();
        return this;
    }

    public Site Run(double seconds)
    {
        World.RunFor(TimeSpan.FromSeconds(seconds));
        Assert.Empty(World.Violations);
        return this;
    }

    public VoterList Voters(int node) => this[node].Machine!.Voters.List!;

    public IEnumerable<string> Problems(int node) => this[node].Machine!.CheckHealth(this[node].Now).Select(problem => problem.Type);

    public bool CreatesLease(int node, string name = "leader") =>
        Ask(node, new CreateObject(TextRegisters.NameOf(name), "coordination.k8s.io/v1", [])) is ObjectStored;

    public Reply Ask(int node, Request request)
    {
        Reply? reply = null;
        this[node].Ask(request, given => reply = given);
        Assert.True(World.RunUntil(() => reply is not null, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(10)));
        return reply!;
    }
}
